//go:build matrix

package settings

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const probe = "example.test/captf/probe"

// cached is a provider cache, with the network mirror that fills it. The judge is the mirror's count of downloads.
type cached struct {
	*mirrortest.Mirror
	dir, url, ca string
}

func newCached(t *testing.T) cached {
	c := cached{Mirror: mirrortest.New(t, tools.Mirror(t), probe, "0.1.0"), dir: t.TempDir(), ca: filepath.Join(t.TempDir(), "ca.pem")}
	mux := http.NewServeMux()
	mux.Handle("/", c.Mirror)
	mux.HandleFunc("/registry/captf/probe/versions", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"versions": [{"version": "0.1.0"}]}`)
	})
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	c.url = server.URL
	filetest.Put(t, c.ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return c
}

// job returns a run in a new working directory, as in a pod, and its flags.
func (c cached) job(t *testing.T, runtime tools.Runtime, config string, hashes ...string) (*harness.Fixture, []string) {
	f := harness.New(t, runtime, harness.NewHTTP)
	f.Mirror, f.Env = "", append(f.Env, "SSL_CERT_FILE="+c.ca)
	f.Write(t, "../my.tfrc", config)
	if len(hashes) > 0 {
		f.Write(t, ".terraform.lock.hcl", fmt.Sprintf("provider %q {\n  version = \"0.1.0\"\n  hashes = [\n\"%s\",\n]\n}\n", probe, strings.Join(hashes, `", "`)))
	}
	return f, []string{"--provider-cache", c.dir, "--cli-config", "my.tfrc"}
}

func TestProviderCache(t *testing.T) {
	on(t, newest, "", func(t *testing.T, p project) {
		c := newCached(t)
		config := mirrortest.Config(c.url)
		downloads := func(what string, want int32) {
			t.Helper()
			if got := c.Downloads.Swap(0); got != want {
				t.Errorf("%s: %d downloads, want %d", what, got, want)
			}
		}
		run := func(code int, config string, hashes ...string) *harness.Fixture {
			t.Helper()
			f, flags := c.job(t, p.Runtime, config, hashes...)
			f.Must(t, code, "refresh", flags...)
			return f
		}

		c.Stall.Store(true)
		f, flags := c.job(t, p.Runtime, config)
		killed := f.Start(t, "apply", flags...)
		killed.Await(t, "half a download", func() bool { return c.Downloads.Load() > 0 })
		killed.KillPod(t)
		c.Stall.Store(false)

		var together []*harness.Live
		for range 2 {
			f, flags := c.job(t, p.Runtime, config)
			together = append(together, f.Start(t, "apply", flags...))
		}
		for _, live := range together {
			if o := live.Finish(t); o.Code != 0 || strings.Contains(o.Stderr, "not added to the provider cache") {
				t.Fatal(o)
			}
		}
		c.Downloads.Store(0)

		// The lock file that the runtime has written has its own checksum of the package.
		lock, err := os.ReadFile(filepath.Join(run(0, config).Dir, "work/root/.terraform.lock.hcl"))
		must(t, err)
		downloads("without a lock file", 0)
		_, hash, _ := strings.Cut(string(lock), `"h1:`)
		hash, _, _ = strings.Cut(hash, `"`)
		run(0, config, "h1:"+hash)
		downloads("with a lock file", 0)

		const elsewhere = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
		run(0, config, elsewhere, c.Hash)
		downloads("with a lock file from another platform", 1)
		f = run(0, config, elsewhere, c.Hash)
		downloads("with that lock file again", 0)
		run(1, config, elsewhere)
		downloads("with a lock file of another package", 1)

		// Init must not unpack through the links that the earlier run has left in its working directory.
		program, err := filepath.Glob(filepath.Join(c.dir, "*", probe, "*/*/package/*"))
		must(t, err)
		before, err := os.Stat(program[0])
		must(t, err)
		f.Must(t, 0, "refresh", "--cli-config", "my.tfrc")
		downloads("without the cache", 1)
		if after, err := os.Stat(program[0]); err != nil || !after.ModTime().Equal(before.ModTime()) {
			t.Errorf("the cache was written to: %v", err)
		}

		// A registry's download needs a signature, so its entry is the one from the mirror.
		shelf, _, _ := strings.Cut(program[0], probe)
		must(t, os.Rename(shelf, filepath.Join(c.dir, fmt.Sprintf("%.16x", sha256.Sum256(nil)))))
		run(0, fmt.Sprintf("disable_checkpoint = true\nhost \"example.test\" {\n  services = { \"providers.v1\" = %q }\n}\n", c.url+"/registry/"))
		downloads("from a registry", 0)

		inJSON := fmt.Sprintf(`{"disable_checkpoint": true, "provider_installation": {"network_mirror": [{"url": %q}]}}`, c.url+"/")
		run(0, inJSON)
		downloads("from other sources", 1)
		run(0, inJSON)
		downloads("from those again", 0)
	})
}

func TestProviderCacheThatCannotBeUsed(t *testing.T) {
	on(t, newestTofu, "", func(t *testing.T, p project) {
		c := newCached(t)
		f, flags := c.job(t, p.Runtime, mirrortest.Config(c.url))
		has(t, f.Must(t, 2, "refresh", append(flags, "--provider-cache", "my.tfrc")...).Stderr, "not a directory")
		filetest.Put(t, filepath.Join(c.dir, "incoming"), "") // so not even root can add anything
		has(t, f.Must(t, 0, "refresh", flags...).Stderr, "not added to the provider cache")
		f.Write(t, "terraform.d/plugins/README", "")
		f.Write(t, "../my.tfrc", fmt.Sprintf("host \"example.test\" {\n  services = { \"providers.v1\" = %q }\n}\n", c.url+"/registry/"))
		has(t, f.Must(t, 2, "refresh", flags...).Stderr, "would hide the providers")
	})
}
