package providercache

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

const id = "example.test/a/b/1.0.0/" + runtime.GOOS + "_" + runtime.GOARCH

// afterInit returns the cache of a run without a lock file whose init has downloaded this program.
func afterInit(t *testing.T, path, program string) *Cache {
	c := Open(path, "", workdir.At(filetest.Tree(t, map[string]string{
		".terraform/providers/" + id + "/program": program, ".terraform/providers/" + id + "/docs/LICENSE": "text", "root/main.tf": "",
	})))
	filetest.Put(t, c.dir.LockFile(), `provider "example.test/a/b" { version = "1.0.0" }`)
	return c
}

// offered returns the program that a new run gets, or "".
func offered(t *testing.T, path string) string {
	dir := workdir.At(t.TempDir())
	if err := Open(path, "", dir).Offer(); err != nil {
		t.Error(err)
	}
	program, _ := os.ReadFile(filepath.Join(dir.Offered(), id, "program"))
	return string(program)
}

func TestEntryIsWholeOrAbsent(t *testing.T) {
	path, program := t.TempDir(), strings.Repeat("x", 3<<20)
	var runs sync.WaitGroup
	for range 8 {
		c := afterInit(t, path, program)
		runs.Go(func() {
			if got := offered(t, path); got != "" && got != program {
				t.Errorf("a run got %d bytes", len(got))
			}
			if _, err := c.Keep(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	runs.Wait()
	if _, err := afterInit(t, path, "rebuilt").Keep(t.Context()); err == nil || !strings.Contains(err.Error(), "another package") {
		t.Errorf("another package of the same version: %v", err)
	}
	if left, _ := os.ReadDir(filepath.Join(path, incomingDir)); len(left) > 0 || offered(t, path) != program {
		t.Errorf("the entry has changed, or there are drafts: %v", left)
	}
}

func TestUnfinishedDrafts(t *testing.T) {
	path := filetest.Tree(t, map[string]string{"incoming/killed/package/program": "ha", "incoming/busy/package/program": "ha"})
	if err := os.Chtimes(filepath.Join(path, "incoming/killed"), time.Time{}, time.Now().Add(-2*abandonedAfter)); err != nil {
		t.Fatal(err)
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if _, err := afterInit(t, path, "whole").Keep(stopped); err == nil || offered(t, path) != "" {
		t.Errorf("a stopped run has added its provider: %v", err)
	}
	if left, _ := os.ReadDir(filepath.Join(path, incomingDir)); len(left) != 1 || left[0].Name() != "busy" {
		t.Errorf("drafts: %v", left)
	}
}

// Whatever is cut out of a lock file, each added checksum lands in its provider's list.
func TestLockFileProperty(t *testing.T) {
	const whole = "# é\nprovider \"a/b/c\" {\n  version = \"1.0.0\"\n  hashes = [\n    \"zh:1\", # x\n    \"zh:2\",\n  ]\n}\n" +
		"provider \"a/b/d\" {\n  version = \"2.0.0\"\n  hashes = [\"zh:3\"]\n}\n"
	random, checked := rand.New(rand.NewPCG(1, 2)), 0
	for range 1000 {
		from := random.IntN(len(whole))
		text := whole[:from] + whole[min(len(whole), from+random.IntN(8)):]
		before, hashes := parseLockFile([]byte(text)), map[string]string{}
		for provider, pin := range before.pins {
			if len(pin.hashes) > 0 {
				hashes[provider] = fmt.Sprint("h1:", random.Int())
			}
		}
		after := parseLockFile(before.with(hashes))
		for provider, hash := range hashes {
			if checked++; !slices.Equal(after.pins[provider].hashes, append([]string{hash}, before.pins[provider].hashes...)) {
				t.Fatalf("%s has %v in\n%s", provider, after.pins[provider].hashes, after.text)
			}
		}
	}
	if checked == 0 {
		t.Error("no file had checksums")
	}
}
