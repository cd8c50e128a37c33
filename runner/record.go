package runner

import (
	"context"
	"errors"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/bookkeeping"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// record is what a run with --stack keeps of itself. Its zero value keeps nothing.
type record struct {
	stack    *bookkeeping.Stack
	entry    *bookkeeping.Entry // nil if the run does not know its pod
	targeted bool
	// belongs is true unless the checks before the run have failed, or have found that the stack is another's. Such a run is not recorded.
	checked, belongs bool
	// touched is true unless the state's lock is known to be as the run found it at its turn.
	touched bool
	// lockVersion is what it found, or empty if it could not read the lock.
	lockVersion string
	owesBackup  bool // of the state that the run is going to write
	// ownersDiff is true if the diff goes to the Job that owns the pod, although no flag has asked for that.
	ownersDiff bool
}

// openRecord comes after the preparation, even if that has failed.
func (s *setup) openRecord(ctx context.Context, o Options) {
	if s.plain.stack == nil || s.plain.cluster == nil || o.DryRun || o.Op == naming.Fetch {
		return
	}
	stack := bookkeeping.Stack{Object: s.plain.stack.Object, Cluster: s.plain.cluster, Steps: s.steps}
	r := &s.plain.record
	*r = record{stack: &stack, targeted: o.Scope.Targeted()}
	s.request.PrintDiff = true // no launcher prints it
	s.recovery.NameJournal(stack.Object.Name, "-n", stack.Object.Namespace)

	pod, podUID, err := s.plain.process.Bound()
	if err != nil {
		s.steps.Console.Warn("the run is not recorded in the stack's history, because it does not know its pod", "error", err)
		return
	}
	job := s.findJob(ctx, o, pod)
	run := history.NewPlain(s.plain.runID(), o.Op, history.Plain{Pod: pod, PodUID: podUID, Scope: o.Scope, Reusable: !o.ApproveOnce}, time.Now())
	run.Job = job.Name
	run.Commit = s.request.Commit
	run.Approved = result.Cut(o.ExpectPlan, history.MaxText)
	run.Asks = o.AwaitApproval > 0
	r.entry = &bookkeeping.Entry{Stack: stack, Run: run}
	if s.reviews == nil && s.own == nil && job.Name != "" {
		s.reviews = stack.Cluster.Reviews(job.Name, string(job.UID))
		r.ownersDiff = true
	}
}

// findJob returns a Job without a name if the pod has none. It leaves o.JobName alone, on which the hashes of plans depend.
func (s *setup) findJob(ctx context.Context, o Options, pod string) metav1.OwnerReference {
	if o.JobName != "" && o.JobUID != "" {
		return metav1.OwnerReference{Name: o.JobName, UID: types.UID(o.JobUID)}
	}
	ctx, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
	defer cancel()
	job, err := s.plain.cluster.JobOf(ctx, pod)
	if err != nil {
		s.steps.Console.Warn("the run does not know its Job, and keeps no diff", "error", err)
	}
	return job
}

// beginRecord comes once it is this run's turn, and before anything may write the state.
func (s *setup) beginRecord(ctx context.Context) error {
	r := &s.plain.record
	if r.stack == nil {
		return nil
	}
	found, err := s.readLock(ctx, timeout.BeforeStep)
	if err == nil {
		r.lockVersion = found.Version()
	}
	r.touched = true
	if r.entry != nil {
		r.entry.Begin(ctx)
	}
	r.owesBackup = statecmd.Writes(s.request.Op, s.request.Exec)
	if !found.Held() { // or else copies of the holder's half-done work would push out the backup from before it
		s.backUpBefore(ctx)
	}
	return nil
}

func (s *setup) readLock(ctx context.Context, bound timeout.Bound) (lock.Lock, error) {
	ctx, cancel := bound(ctx, s.steps.Stop)
	defer cancel()
	return s.plain.cluster.Lock(ctx)
}

func (s *setup) backUpBefore(ctx context.Context) {
	if r := &s.plain.record; r.owesBackup {
		r.owesBackup = false
		r.stack.BackUpBefore(ctx)
	}
}

// withholdDiff neither logs nor keeps a diff beside a state that is not known to be stored in plain text, because the diff has its
// values. It follows init, which writes the first state.
func (s *setup) withholdDiff(ctx context.Context) error {
	if s.plain.record.stack == nil {
		return nil
	}
	err := s.checkPlainText(ctx)
	if err == nil {
		return nil
	}
	s.operation.PrintDiff = s.host.Terminal
	if s.plain.record.ownersDiff {
		s.operation.Reviews = nil
	}
	s.steps.Console.Info("the run keeps no diff, in its log or for captf plan show", "because", err)
	return nil
}

var encryptionBlock = lazyregexp.New(`\bencryption\s*\{|"encryption"\s*:`)

// checkPlainText returns the reason why the state may be encrypted. Of one in a root's own backend, only its settings tell.
func (s *setup) checkPlainText(ctx context.Context) error {
	if s.own != nil {
		if input.Getenv(s.steps.Runtime.Env.Vars, "TF_ENCRYPTION") != "" || s.root.Mentions(encryptionBlock()) {
			return errors.New("the state may be encrypted")
		}
		return nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
	defer cancel()
	encrypted, err := s.plain.cluster.Encrypted(ctx)
	if encrypted != nil {
		return errors.New("the state is encrypted")
	}
	return err
}

// backUpAfter comes while it is still this run's turn. failure is the error of the run, or nil.
func (s *setup) backUpAfter(ctx context.Context, failure error) {
	r := &s.plain.record
	if r.touched && failure != nil {
		left, err := s.readLock(ctx, timeout.AfterStep)
		r.touched = err != nil || left.Version() != r.lockVersion
	}
	if r.touched && s.request.Op != naming.Plan {
		r.stack.BackUpAfter(ctx, copies.Run{Op: s.request.Op, Succeeded: failure == nil}, r.targeted, s.recovery.Pull)
	}
}

// endRecord follows the result, which matters more if the time for a stop runs out.
func (s *setup) endRecord(res *result.Result) {
	r := &s.plain.record
	if r.entry == nil {
		return
	}
	ctx := context.Background()
	if !r.checked { // it has failed before its turn
		_ = s.checkStack(ctx)
	}
	if r.belongs {
		r.entry.End(ctx, res, r.touched)
	}
}
