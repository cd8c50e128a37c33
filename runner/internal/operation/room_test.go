package operation

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// stateOfBase64 returns a state that takes about this many bytes in its Secret, and a third more uncompressed.
func stateOfBase64(size int) []byte {
	random := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random)
	return fmt.Appendf(nil, `{"version": 4, "lineage": "l", "resources": [], "x": %q}`, base64.StdEncoding.EncodeToString(random))
}

// programIs makes the runtime name itself, and log the Go that it was built with.
func (s *stack) programIs(banner, goVersion string) {
	script := `if [ "$3" = -json ]; then echo '{"terraform_version": "1.12.0"}'; else echo "$0"; fi
		[ -z "$TF_LOG" ] || echo "[INFO]  Go runtime version: $1" >&2`
	s.program = []string{"sh", "-c", script, banner, goVersion}
}

func TestCommandIsRefusedIfItsRuntimeCouldNotSaveThePresentState(t *testing.T) {
	fills90, fills70 := tfstate.Compress(stateOfBase64(940_000)), tfstate.Compress(stateOfBase64(730_000))
	apply := step.Command{Name: step.Apply, Changes: true}
	for name, tt := range map[string]struct {
		command           step.Command
		banner, goVersion string
		state             []byte
		stops             bool
	}{
		"apply":          {apply, "OpenTofu v1.13.15", "go1.27.5", fills90, true},
		"refresh":        {step.Command{Name: step.Refresh}, "OpenTofu v1.13.15", "go1.27.5", fills90, true},
		"own build":      {apply, "Terraform v1.5.7", "go1.27.5", fills90, true},
		"plan":           {step.Command{Name: step.Plan}, "OpenTofu v1.13.15", "go1.27.5", fills90, false},
		"older Go":       {apply, "OpenTofu v1.12.6", "go1.26.6", fills90, false},
		"several chunks": {apply, "Terraform v1.17.0", "go1.27.5", fills90, false},
		"smaller state":  {apply, "OpenTofu v1.13.15", "go1.27.5", fills70, false},
	} {
		s := newSmallStack(t)
		s.programIs(tt.banner, tt.goVersion)
		s.keepStateIn(secretsBackend{seen: backend.State{Chunks: 1, First: tt.state}})
		o := s.wire(naming.Apply, io.Discard)
		s.Steps.Budget.OnUse = func(time.Duration) {}
		tt.command.Args = runtime.Args.Apply
		_, err := o.Locks.Run(t.Context(), tt.command)
		if (failure.ReasonOf(err) == result.ReasonStateTooLarge) != tt.stops || (err != nil) != tt.stops {
			t.Errorf("%s: %v", name, err)
		}
		o.Root.Remove()
		s.Steps.Report.Close()
	}
}

func TestBackupOfMuchBase64IsRestored(t *testing.T) {
	backup := stateOfBase64(940_000)
	for goVersion, runnerWrites := range map[string]bool{"go1.26.6": false, "go1.27.5": true} {
		s := newSmallStack(t)
		s.withInit()
		s.programIs("OpenTofu v1.12.6", goVersion)
		b := s.keepStateIn(secretsBackend{})
		must(t, os.WriteFile(s.dir.Restore(), backup, 0o600))
		s.run(naming.Restore, 0)
		s.wantStep(step.StatePush, !runnerWrites)
		if bytes.Equal(b.written, tfstate.Compress(backup)) != runnerWrites {
			t.Errorf("%s: the runner has written %d bytes", goVersion, len(b.written))
		}
	}
}
