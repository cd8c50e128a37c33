package tarball

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// Whatever an archive names, and wherever its links lead, nothing appears outside the directory.
func TestUnpackStaysInside(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	unpacked := 0
	for range 200 {
		outside := t.TempDir()
		names := []string{"a", "a/b", "b", ".", "..", "../c", "a/../../c", outside, outside + "/c"}
		var archive bytes.Buffer
		compressed := gzip.NewWriter(&archive)
		w := tar.NewWriter(compressed)
		for range 1 + random.IntN(3) {
			kind := []byte{tar.TypeReg, tar.TypeDir, tar.TypeSymlink, tar.TypeLink}[random.IntN(4)]
			if err := w.WriteHeader(&tar.Header{Typeflag: kind, Name: names[random.IntN(len(names))], Linkname: names[random.IntN(len(names))]}); err != nil {
				t.Fatal(err)
			}
		}
		file, inside := filepath.Join(t.TempDir(), "a.tar.gz"), filepath.Join(outside, "in")
		if err := errors.Join(w.Close(), compressed.Close(), os.WriteFile(file, archive.Bytes(), 0o600), os.Mkdir(inside, 0o700)); err != nil {
			t.Fatal(err)
		}
		if Unpack(file, inside) == nil {
			unpacked++
		}
		if entries, _ := os.ReadDir(outside); len(entries) != 1 {
			t.Fatalf("outside there is %v", entries)
		}
	}
	if unpacked == 0 {
		t.Error("every archive is refused")
	}
}
