package place

import (
	"context"
	"errors"
	"time"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/state/outputs"
	"github.com/captf/captf-runner/runner/internal/state/relay"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
)

// Track returns the tracker of the state's lock, and the tracker of the Lease that other pods see. They are the same
// unless the root module keeps its own backend. The argument stale is the ID from --force-unlock, which always refers
// to the Lease.
func (p *Place) Track(stale string) (ofState, ofLease *locking.Tracker) {
	if !p.IsOwnBackend() {
		ofState = locking.New(p.Backend, p.steps, stale)
		return ofState, ofState
	}
	ofState = locking.New(p.Backend, p.steps, "")
	p.proxy = locking.NewProxy(p.Cluster, stale, ofState)
	return ofState, p.proxy.OfLease
}

// Init runs init, and confirms that it has opened the state that the run means.
func (p *Place) Init(ctx context.Context, op *operation.Operation) error {
	if p.IsOwnBackend() {
		return p.initOwnBackend(ctx, op)
	}
	return p.initAndConfirm(ctx, op)
}

// initAndConfirm runs init, and at once checks that it has configured the intended backend and workspace, before any
// other command can use them. That cannot be checked earlier, because not all settings of a backend are known before
// init.
func (p *Place) initAndConfirm(ctx context.Context, op *operation.Operation) error {
	err := op.Init(ctx)
	if f, failed := errors.AsType[*failure.Error](err); failed && noSuchWorkspace().MatchString(f.Tail) {
		err = backend.ErrNoWorkspace
	}
	if err == nil {
		err = p.Settings.Confirm(p.from.Module, p.dir)
	}
	if errors.Is(err, backend.ErrNoWorkspace) {
		return p.explainNoWorkspace(ctx, err)
	}
	if err != nil {
		return err
	}
	return p.checkListedWorkspace(ctx)
}

// consulLockDelay is how long Consul lets nobody take a lock whose session has ended. The runtimes ask for this value.
const consulLockDelay = 5 * time.Second

// ForceUnlock releases the stale lock, if there is one.
func (p *Place) ForceUnlock(ctx context.Context, op *operation.Operation) error {
	unlock := op.Locks.ForceUnlock
	if p.IsOwnBackend() {
		unlock = p.proxy.ForceUnlock
	}
	err := unlock(ctx)
	op.Recovery.TrustReleased(ctx)
	if p.Settings.Kind == "consul" && op.Locks.ReleasedStale() != "" {
		timeout.Pause(ctx, p.steps.Stop, consulLockDelay) // the next step notices a stop
	}
	return err
}

// StartRelay starts the runner's own state server, through which an apply with checkpoints saves faster than through
// the kubernetes backend. It does nothing unless the state is in Secrets and the apply has checkpoints. The caller has
// to call stop.
func (p *Place) StartRelay(ctx context.Context, op *operation.Operation) (stop func()) {
	if !p.InSecrets() || !op.Recorder.HasCheckpointsIn(ctx, op.Checkpoints, p.Cluster) {
		return func() {}
	}
	started, err := relay.Listen(p.Cluster.Relayed(p.steps.CanChunk(ctx)), p.dir, p.steps)
	if err != nil {
		relay.WarnOfNone(p.steps, err)
		return func() {}
	}
	op.Relay = started
	return started.Close
}

// Run runs the operation's commands. Afterwards it copies the outputs into a Secret for `captf output`, if the state is
// in the root module's own backend. With evenEncrypted, it also does so for an encrypted state in Secrets. A plan and a
// command that only reads copy nothing.
func (p *Place) Run(ctx context.Context, op *operation.Operation, evenEncrypted bool) error {
	mayChangeOutputs := op.Op != naming.Plan && !op.OnlyReads()
	switch {
	case mayChangeOutputs && p.IsOwnBackend():
		return p.runOnOwnBackend(ctx, op)
	case mayChangeOutputs && p.InSecrets() && evenEncrypted:
		return outputs.OfEncrypted(ctx, op, p.Cluster)
	}
	return op.Run(ctx)
}

// Leave releases the Lease that a run on its root's own backend holds.
func (p *Place) Leave(ctx context.Context) {
	if p.IsOwnBackend() {
		p.proxy.Leave(ctx)
	}
}

var encryptionBlock = lazyregexp.New(`\bencryption\s*\{|"encryption"\s*:`)

// CheckPlainText returns an error if the state is or may be encrypted. For a state in the root module's own backend, it
// can only look for encryption settings in the configuration and the environment.
func (p *Place) CheckPlainText(ctx context.Context, root *input.Root) error {
	if p.IsOwnBackend() {
		if input.Getenv(p.steps.Runtime.Env.Vars, "TF_ENCRYPTION") != "" || root.Mentions(encryptionBlock()) {
			return errors.New("the state may be encrypted")
		}
		return nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, p.steps.Stop)
	defer cancel()
	encrypted, err := p.Cluster.Encrypted(ctx)
	if encrypted != nil {
		return errors.New("the state is encrypted")
	}
	return err
}
