package operation

import (
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

func TestUnsoundBackupIsNotPrepared(t *testing.T) {
	for backup, why := range map[string]string{
		`{}`:                              "version 4",
		`{"version": 4, "resources": []}`: "without a lineage",
		`{"version": 4, "lineage": "l", "resources": []}`: "without managed resources",
	} {
		chunks := t.TempDir()
		must(t, os.WriteFile(filepath.Join(chunks, "0"), tfstate.Compress([]byte(backup)), 0o600))
		if err := PrepareRestore(chunks, 1, 1, newSmallStack(t).dir); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v, want %q", backup, err, why)
		}
	}
}

func TestRestoreThatLeavesNoResourcesFails(t *testing.T) {
	s := newSmallStack(t)
	s.adjust = func(o *Operation) { o.RestoreResources = 1 }
	s.run(naming.Restore, result.ExitPerson, "has no managed resources")
}

func TestRunnerWritesABackupItselfOnlyWhereAPushWouldFailOrLoseAState(t *testing.T) {
	const plain, encrypted = `{"version": 4, "lineage": "l", "resources": []}`, `{"serial": 1, "lineage": "l", "encrypted_data": "a", "encryption_version": "v0"}`
	judged := func(reason result.Reason) secretsBackend {
		return secretsBackend{seen: backend.State{Verdict: failure.New(reason, "", errors.New("no"))}}
	}
	for name, tt := range map[string]struct {
		present        secretsBackend
		backup         string
		code           int
		writes, pushes bool
	}{
		"sound":         {backup: plain, pushes: true},
		"damaged":       {present: judged(result.ReasonStateDamaged), backup: plain, writes: true, pushes: true},
		"too large":     {present: judged(result.ReasonStateTooLarge), backup: plain, writes: true, pushes: true},
		"not backed up": {present: secretsBackend{noBackup: true}, backup: plain, writes: true, pushes: true},
		"encrypted":     {backup: encrypted, writes: true},
		"unchecked":     {present: judged(result.ReasonBackend), backup: encrypted, code: result.ExitRetry},
		"unread":        {present: secretsBackend{backupErr: errors.New("unavailable")}, backup: plain, code: result.ExitRetry},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSmallStack(t)
			s.withInit()
			b := s.keepStateIn(tt.present)
			chunks, compressed := t.TempDir(), tfstate.Compress([]byte(tt.backup))
			must(t, os.WriteFile(filepath.Join(chunks, "0"), compressed, 0o600))
			must(t, PrepareRestore(chunks, 1, 0, s.dir))
			s.run(naming.Restore, tt.code)
			s.wantStep(step.StatePush, tt.pushes)
			if bytes.Equal(b.written, compressed) != tt.writes {
				t.Errorf("the runner has written %q", b.written)
			}
		})
	}
}

func TestBackupThatTheRuntimeCannotStoreIsRefused(t *testing.T) {
	s := newSmallStack(t)
	s.withInit()
	s.programPrints("OpenTofu v1.10.0")
	s.keepStateIn(secretsBackend{})
	incompressible := make([]byte, state.ChunkSize+1)
	_, _ = rand.Read(incompressible)
	must(t, os.WriteFile(s.dir.Restore(), incompressible, 0o600))
	s.run(naming.Restore, result.ExitPerson, "nothing was changed")
}
