// Package mirrortest serves a provider as a network mirror does.
package mirrortest

import (
	"archive/zip"
	"compress/flate"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
)

const platform = runtime.GOOS + "_" + runtime.GOARCH

// Mirror is a handler that has one version of one provider, and answers with it for any name.
type Mirror struct {
	Hash      string       // the archive's hash, in the form that a lock file has
	Downloads atomic.Int32 // how many downloads of the archive have begun
	Stall     atomic.Bool  // if true, a download hangs halfway, until the client disconnects

	version, archive string
	size             int64
}

// New packs a provider, such as example.test/captf/probe, from an unpacked filesystem mirror.
func New(tb testing.TB, mirror, provider, version string) *Mirror {
	tb.Helper()
	m := &Mirror{version: version, archive: filepath.Join(tb.TempDir(), "provider.zip")}
	file, err := os.Create(m.archive)
	if err != nil {
		tb.Fatal(err)
	}
	hash := sha256.New()
	archive := zip.NewWriter(io.MultiWriter(file, hash))
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.NoCompression) })
	err = errors.Join(archive.AddFS(os.DirFS(filepath.Join(mirror, provider, version, platform))), archive.Close())
	m.size, _ = file.Seek(0, io.SeekCurrent)
	if err := errors.Join(err, file.Close()); err != nil {
		tb.Fatal(err)
	}
	m.Hash = fmt.Sprintf("zh:%x", hash.Sum(nil))
	return m
}

// Config returns the CLI configuration that makes the server at url the only source of providers.
func Config(url string) string {
	return fmt.Sprintf("disable_checkpoint = true\nprovider_installation {\n  network_mirror {\n    url = %q\n  }\n}\n", url+"/")
}

func (m *Mirror) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch path := r.URL.Path; {
	case strings.HasSuffix(path, "/index.json"):
		fmt.Fprintf(w, `{"versions": {%q: {}}}`, m.version)
	case strings.HasSuffix(path, "/"+m.version+".json"):
		fmt.Fprintf(w, `{"archives": {%q: {"url": "provider.zip"}}}`, platform)
	case strings.HasSuffix(path, "/provider.zip"):
		m.download(w, r)
	default:
		http.NotFound(w, r)
	}
}

func (m *Mirror) download(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/zip")
	if r.Method != http.MethodGet {
		return
	}
	if !m.Stall.Load() {
		m.Downloads.Add(1)
		http.ServeFile(w, r, m.archive)
		return
	}
	if file, err := os.Open(m.archive); err == nil {
		defer file.Close()
		_, _ = io.CopyN(w, file, m.size/2) // send only half of the archive; the client reports any error
	}
	m.Downloads.Add(1)
	<-r.Context().Done()
}
