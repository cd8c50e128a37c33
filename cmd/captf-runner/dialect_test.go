package main

import (
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestGuardedApplyOfCAPTFTakesTheKeyIfOneIsMounted(t *testing.T) {
	o := runner.Options{Dialect: result.CAPTF, Op: naming.Apply, GuardDeletes: true}
	key := filepath.Join(t.TempDir(), "key")
	if got := translate(o, key).PlanKeyFile; got != "" {
		t.Errorf("the run would fail for want of %s", got)
	}
	filetest.Put(t, key, "key")
	if got := translate(o, key).PlanKeyFile; got != key {
		t.Errorf("the key is %q, so a blocked plan has no hash to approve", got)
	}
}
