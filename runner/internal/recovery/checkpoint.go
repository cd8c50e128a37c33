package recovery

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-version"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/tfstate"
	"github.com/captf/captf-runner/runner/internal/timeout"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
	"github.com/captf/captf-runner/runner/state"
)

// persistAlways makes a runtime save its state after every resource. It multiplies these seconds
// into an int64 of nanoseconds, which wraps to a negative interval. That is not documented, so it is
// used only within the versions that `make matrix` tests.
const persistAlways = "TF_STATE_PERSIST_INTERVAL=9223372037"

const (
	provenTerraform = ">= 1.10.3, <= 1.15.5"
	provenTofu      = ">= 1.9.1, <= 1.12.6"
)

// saveTime is how long after a change the state has to be saved. Without checkpoints that takes 20 s.
const saveTime = 5 * time.Second

// againstCheckpoints says why this runtime should not save a state of this compressed size after
// every resource, or nothing.
func againstCheckpoints(tofu bool, release string, size int64) string {
	proven := provenTerraform
	if tofu {
		proven = provenTofu
	}
	switch v, err := version.NewVersion(release); {
	case err != nil || !version.MustConstraints(version.NewConstraint(proven)).Check(v):
		return fmt.Sprintf("it is tested with versions %s of this runtime, not with %q", proven, release)
	case size > state.ChunkSize*80/100:
		return "the state is near or past the size of one Secret, where each write can tear it"
	}
	return ""
}

// Checkpoint makes the runtime of c save after every resource, and checks that it does. Call end
// once c has run.
func (r *Recovery) Checkpoint(ctx context.Context, c *step.Command) (end func()) {
	tofu, release, _ := r.Steps.Runtime.Identify(ctx)
	looking, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
	defer cancel()
	var size int64
	if secrets, ok := r.Backend.(backend.Secrets); ok {
		size = secrets.SecretSize(looking)
	}
	if why := againstCheckpoints(tofu, release, size); why != "" {
		r.withoutCheckpoints(result.CheckpointOff, why)
		return func() {}
	}
	c.Env = append(c.Env, persistAlways)
	r.Steps.Report.Checkpoint(result.CheckpointOn)
	before, unseen := r.Backend.Peek(looking)
	ctx, stop := context.WithCancel(ctx)
	var checking sync.WaitGroup
	check := sync.OnceFunc(func() { checking.Go(func() { r.checkSaved(ctx, before) }) })
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		if unseen == nil && e.Completes() && e.Hook.Action == plan.Create {
			check()
		}
	})
	return func() { stop(); checking.Wait() }
}

func (r *Recovery) checkSaved(ctx context.Context, before tfstate.Header) {
	if !timeout.Sleep(ctx, saveTime) {
		return
	}
	if now, err := r.Backend.Peek(ctx); err == nil && now == before {
		r.withoutCheckpoints(result.CheckpointIgnored, fmt.Sprintf("the runtime has not saved its state %s after it created a resource", saveTime))
	}
}

func (r *Recovery) withoutCheckpoints(outcome result.Checkpoint, why string) {
	r.Steps.Console.Warn("--checkpoint has no effect, so recovery relies on the journal: " + why)
	r.Steps.Report.Checkpoint(outcome)
}
