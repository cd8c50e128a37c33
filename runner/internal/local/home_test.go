package local

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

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
