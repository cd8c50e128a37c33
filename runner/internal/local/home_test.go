package local

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/statesrv"
)

func TestHomeIn(t *testing.T) {
	names := map[string]string{}
	for _, module := range []string{"a/vpc", "b/vpc", "odd name", "ü", "-x", "a/.hidden", ".", "a", "../other", "../.."} {
		name := HomeIn("/home/ann", filepath.Join("/home/ann", module)).Name
		if err := statesrv.CheckName(name); err != nil || strings.HasPrefix(name, "-") {
			t.Errorf("%s: the name %s is invalid, or a flag for every command that gets it: %v", module, name, err)
		}
		if other, twice := names[name]; twice {
			t.Errorf("%s and %s have the same name %s", module, other, name)
		}
		names[name] = module
	}
	if names["a/vpc"] != "a/vpc" || names["ann-cdb4ee2a"] != "." {
		t.Errorf("names = %v, want those that existing folders have", names)
	}
}

// TestOwnPlanKeyIsOne checks that local runs that start at the same time agree on one key, so that
// each accepts the plan hashes of the others.
func TestOwnPlanKeyIsOne(t *testing.T) {
	for range 50 {
		l := Home{Dir: t.TempDir()}
		keys := make([][]byte, 8)
		var wg sync.WaitGroup
		for i := range keys {
			wg.Go(func() {
				var err error
				if keys[i], err = l.PlanKey(); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		for _, key := range keys {
			if !bytes.Equal(key, keys[0]) {
				t.Fatalf("keys %q", keys)
			}
		}
	}
}

// TestWayOutOfDamage checks that the advice is never to start in another directory: there, the run
// would create everything a second time.
func TestWayOutOfDamage(t *testing.T) {
	l := Home{Dir: "/d", Name: "a/vpc"}
	for _, err := range []error{statesrv.ErrDamaged, os.ErrPermission, syscall.ENOSPC, os.ErrInvalid} {
		if got := l.hint(err); strings.Contains(got, "start the run in another folder") || err == statesrv.ErrDamaged && !strings.Contains(got, "empty state") {
			t.Errorf("of %v it says %q", err, got)
		}
	}
}

func TestHoldsResources(t *testing.T) {
	path := filepath.Join(t.TempDir(), "terraform.tfstate")
	if holds, err := holdsResources(path); holds || err != nil {
		t.Errorf("no file at all: it holds resources: %v, %v", holds, err)
	}
	for text, want := range map[string]bool{
		"":                               false,
		"\n":                             false,
		`{"version":4,"resources":[]}`:   false,
		`{"version":4,"resources":[{}]}`: true,
		`{"version":4,"encryption_version":"v0"}`: true,
		`{"version":3,"modules":[{}]}`:            true,
		`{"version":4,"resour`:                    true,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := holdsResources(path); got != want || err != nil {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
}

// If a module was applied by hand and its states cannot be read, that is an error.
func TestUnreadForeignState(t *testing.T) {
	module := filetest.PublicDir(t)
	filetest.Put(t, filepath.Join(module, "terraform.tfstate.d", "prod", workdir.LocalState), "{}")
	filetest.Shut(t, filepath.Join(module, "terraform.tfstate.d"))
	if _, err := holdsResources(module); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("a state that cannot be read: %v", err)
	}
	filetest.AsNobody(func() {
		if found, err := foreignStates(module); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("workspaces that cannot be listed: %q, %v", found, err)
		}
	})
}
