package location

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
func (l *Location) Track(stale string) (ofState, ofLease *locking.Tracker) {
	if !l.IsOwnBackend() {
		ofState = locking.New(l.Backend, l.steps, stale)
		return ofState, ofState
	}
	ofState = locking.New(l.Backend, l.steps, "")
	l.proxy = locking.NewProxy(l.Cluster, stale, ofState)
	return ofState, l.proxy.OfLease
}

// Init runs init, and confirms that it has opened the state that the run means.
func (l *Location) Init(ctx context.Context, op *operation.Operation) error {
	if l.IsOwnBackend() {
		return l.initOwnBackend(ctx, op)
	}
	return l.initAndConfirm(ctx, op)
}

// initAndConfirm runs init, and at once checks that it has configured the intended backend and workspace, before any
// other command can use them. That cannot be checked earlier, because not all settings of a backend are known before
// init.
func (l *Location) initAndConfirm(ctx context.Context, op *operation.Operation) error {
	err := op.Init(ctx)
	if f, failed := errors.AsType[*failure.Error](err); failed && noSuchWorkspace().MatchString(f.Tail) {
		err = backend.ErrNoWorkspace
	}
	if err == nil {
		err = l.Settings.Confirm(l.from.Module, l.dir)
	}
	if errors.Is(err, backend.ErrNoWorkspace) {
		return l.explainNoWorkspace(ctx, err)
	}
	if err != nil {
		return err
	}
	return l.checkListedWorkspace(ctx)
}

// consulLockDelay is how long Consul lets nobody take a lock whose session has ended. The runtimes ask for this value.
const consulLockDelay = 5 * time.Second

// ForceUnlock releases the stale lock, if there is one.
func (l *Location) ForceUnlock(ctx context.Context, op *operation.Operation) error {
	unlock := op.Locks.ForceUnlock
	if l.IsOwnBackend() {
		unlock = l.proxy.ForceUnlock
	}
	err := unlock(ctx)
	op.Recovery.TrustReleased(ctx)
	if l.Settings.Kind == "consul" && op.Locks.ReleasedStale() != "" {
		timeout.Pause(ctx, l.steps.Stop, consulLockDelay) // the next step notices a stop
	}
	return err
}

// StartRelay starts the runner's own state server, through which an apply with checkpoints saves faster than through
// the kubernetes backend. It does nothing unless the state is in Secrets and the apply has checkpoints. The caller has
// to call stop.
func (l *Location) StartRelay(ctx context.Context, op *operation.Operation) (stop func()) {
	if !l.InSecrets() || !op.Recorder.HasCheckpointsIn(ctx, op.Checkpoints, l.Cluster) {
		return func() {}
	}
	started, err := relay.Listen(l.Cluster.Relayed(l.steps.CanChunk(ctx)), l.dir, l.steps)
	if err != nil {
		relay.WarnOfNone(l.steps, err)
		return func() {}
	}
	op.Relay = started
	return started.Close
}

// Run runs the operation's commands. Afterwards it copies the outputs into a Secret for `captf output`, if the state is
// in the root module's own backend. With evenEncrypted, it also does so for an encrypted state in Secrets. A plan and a
// command that only reads copy nothing.
func (l *Location) Run(ctx context.Context, op *operation.Operation, evenEncrypted bool) error {
	if err := l.findLoss(ctx, op); err != nil {
		return err
	}
	mayChangeOutputs := op.Op != naming.Plan && !op.OnlyReads()
	switch {
	case mayChangeOutputs && l.IsOwnBackend():
		return l.runOnOwnBackend(ctx, op)
	case mayChangeOutputs && l.InSecrets() && evenEncrypted:
		return outputs.OfEncrypted(ctx, op, l.Cluster)
	}
	return op.Run(ctx)
}

// Leave releases the Lease that a run on its root's own backend holds.
func (l *Location) Leave(ctx context.Context) {
	if l.IsOwnBackend() {
		l.proxy.Leave(ctx)
	}
}

var encryptionBlock = lazyregexp.New(`\bencryption\s*\{|"encryption"\s*:`)

// CheckPlainText returns an error if the state is or may be encrypted. For a state in the root module's own backend, it
// can only look for encryption settings in the configuration and the environment.
func (l *Location) CheckPlainText(ctx context.Context, root *input.Root) error {
	if l.IsOwnBackend() {
		if input.Getenv(l.steps.Runtime.Env.Vars, "TF_ENCRYPTION") != "" || root.Mentions(encryptionBlock()) {
			return errors.New("the state may be encrypted")
		}
		return nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, l.steps.Stop)
	defer cancel()
	encrypted, err := l.Cluster.Encrypted(ctx)
	if encrypted != nil {
		return errors.New("the state is encrypted")
	}
	return err
}
