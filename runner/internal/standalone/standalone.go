// Package standalone does for a user's own Job what a launcher does for its Jobs. With --unlock-stale, the run takes
// turns with other pods. With --stack, it checks whose the stack is, enters itself into the history, and backs up the
// state. A failure of the last two is only a warning.
package standalone

import (
	"context"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/pod"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/state/place"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
)

// Run has what a Job needs to know of its run.
type Run struct {
	preflight.Run
	ExpectPlan                              string
	ApproveOnce, StopTimeoutFromPod, DryRun bool
	Owner                                   metav1.OwnerReference // the Job that the flags name, if any
	Process                                 pod.Process
}

// Job looks after one run. Without --stack and --unlock-stale, it does nothing.
type Job struct {
	ID       string // of the run, in the stack's history
	IsOthers bool   // the checks before the run have refused it, because a launcher or a controller looks after the stack

	run   Run
	place *place.Place
	steps *step.Runner
	pod   *locking.Pod  // nil without --unlock-stale
	turn  *locking.Turn // likewise

	isOpen bool         // it keeps the stack's history and backups
	entry  *history.Run // nil if the run does not know its pod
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

// New returns the Job of a run.
func New(run Run, place *place.Place, steps *step.Runner) *Job {
	return &Job{ID: tfstate.NewUUID(), run: run, place: place, steps: steps}
}

// FindPod reads the run's own pod, for --unlock-stale.
func (j *Job) FindPod(ctx context.Context) error {
	switch {
	case !j.place.NamesSecrets():
		return pod.Unfit("the state is not in Secrets, and the run has no Lease to record its pod in, as --stack with --own-backend would give it")
	case j.run.DryRun:
		return nil
	case j.place.Cluster == nil:
		return pod.Unfit("%w", j.place.NoAccess)
	}
	var own *pod.Pod
	err := j.place.Ask(ctx, "reading this pod", func(ctx context.Context) (err error) {
		own, err = j.run.Process.Find(ctx, j.place.Cluster)
		return err
	})
	if err != nil {
		return err
	}
	j.pod = &locking.Pod{Name: own.Metadata.Name, Alone: own.RunsAlone(j.run.Process.PID)}
	if j.run.StopTimeoutFromPod {
		j.steps.Stop.SetBudget(own.StopTimeout())
	}
	return nil
}

// Open adds to the request and the stores what a launcher would. It comes after the preparation, even if that has failed.
func (j *Job) Open(ctx context.Context, request *operation.Request, stores *operation.Stores) {
	stack := j.place.Stack
	if stack == nil || j.place.Cluster == nil || j.run.Op == naming.Fetch {
		return
	}
	j.isOpen = true
	j.owesBackup = statecmd.Writes(request.Op, request.Exec)
	request.PrintDiff = true // no launcher prints it
	stores.Records.Flags = []string{stack.Name, "-n", stack.Namespace}
	owner := j.newEntry(ctx, request.Commit)
	if stores.Reviews == nil && owner.Name != "" {
		stores.Reviews = j.place.Cluster.Reviews(owner.Name, string(owner.UID))
		j.ownersDiff = true
	}
}

// QueueFor lets a run that has found its pod take turns with others at the Lease that tracker follows.
func (j *Job) QueueFor(tracker *locking.Tracker) {
	j.turn = locking.NewTurn(j.place.Cluster, *j.pod, tracker)
}

// Enter returns once the run may work on the state. Whatever an earlier run may still write, such as the journal
// and the approvals, must be read only afterwards.
func (j *Job) Enter(ctx context.Context) error {
	if j.turn != nil {
		if err := j.turn.Enter(ctx); err != nil {
			return err
		}
	}
	if err := j.checkStack(ctx); err != nil || !j.isOpen {
		return err
	}
	found, err := j.readLock(ctx, timeout.BeforeStep)
	if err == nil {
		j.lockVersion = found.Version()
	}
	j.touched = true
	j.recordStart(ctx)
	if !found.Held() { // or else copies of the holder's half-done work would push out the backup from before it
		j.backUpBefore(ctx)
	}
	return nil
}

// WithholdDiff neither logs nor keeps a diff beside a state that is not known to be stored in plain text, because the diff has its
// values. A person at a terminal still gets it. It follows init, which writes the first state.
func (j *Job) WithholdDiff(ctx context.Context, op *operation.Operation, isTerminal bool) {
	if !j.isOpen {
		return
	}
	if err := j.place.CheckPlainText(ctx, op.Root); err != nil {
		op.PrintDiff = isTerminal
		if j.ownersDiff {
			op.Reviews = nil
		}
		j.steps.Console.Info("the run keeps no diff, in its log or for captf plan show", "because", err)
	}
}

// Leave ends the run's turn.
func (j *Job) Leave(ctx context.Context) {
	if j.turn != nil {
		j.turn.Leave(ctx)
	}
}

// Summarise prints how the run has ended.
func (j *Job) Summarise() {
	if j.place.Stack != nil {
		var summary strings.Builder
		j.steps.Report.Summarise(&summary, j.place.Stack.Name, nil)
		j.steps.Console.Print(strings.TrimSuffix(summary.String(), "\n"))
	}
}
