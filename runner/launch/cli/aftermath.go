package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/inventory"
	"github.com/captf/captf-runner/internal/shell"
	"github.com/captf/captf-runner/runner/internal/tfstate"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// target returns the object and its namespace as a person would type them.
func target(o launch.Object) string {
	id := o.Identity()
	return inventory.Name(id) + " -n " + id.Namespace
}

// clusterFlag returns the --cluster-name flag that another command needs to refer to the same
// object, empty if this command had none.
func clusterFlag(o launch.Object) string {
	if o, ok := o.(*object); ok && o.cluster != "" {
		return " --cluster-name " + shell.Quote(o.cluster)
	}
	return ""
}

// cause describes an outcome that has no reason.
func (f *follower) cause(o *launch.Outcome) string {
	switch {
	case o.Verdict == launch.Interrupted && f.stopped:
		return "you stopped it"
	case o.Verdict == launch.Interrupted:
		return "it was told to stop"
	}
	return "unknown reason"
}

// printLock says who holds the lock after a run that did not succeed.
func (f *follower) printLock(o *launch.Outcome, l *result.Lock) {
	switch {
	case l.Released:
		f.say("the run released its lock %s", l.ID)
	case o.Pod != "" && (lock.Info{Who: l.Who}).Host() == o.Pod:
		f.say("the run left its lock %s behind: the next launch releases it", l.ID)
	default:
		f.say("the lock %s is held by %s for %s since %s", l.ID, l.Who, l.Operation, l.Created)
	}
}

// printState says where the state is after a run that did not succeed.
func (f *follower) printState(run launch.Run, r *result.Result) {
	o := run.Outcome
	s := r.State
	switch {
	case o.Verdict == launch.Succeeded:
	case s == nil && o.Verdict == launch.Interrupted && !o.Untouched && !r.Partial && r.Unsaved == nil:
		f.say("its changes are in the state: the next launch continues from there")
	case s == nil:
	case s.Saved == result.SavedPushed, s.Saved == result.SavedNormally:
		f.say("the state was saved after all, with the changes of this run")
	case o.Recoverable():
		f.say("the state is not saved (%s) %s: the next launch recovers it", s.Saved, s.Where)
	case s.Saved == result.SavedRescued && result.TooLarge(o.Message):
		f.say("the state is in %s, but too large for its own Secret: %s doctor %s says what to do", s.Where, f.Name(), target(f.object))
	case s.Saved == result.SavedRescued:
		_, set, _ := strings.Cut(s.Where, "/")
		f.say("the state is in %s: %s launch restore %s --backup %s --image IMAGE puts it back", s.Where, f.Name(), target(f.object), shell.Quote(set))
	default:
		f.say("the state is not saved (%s) %s: %s doctor %s says what to do", s.Saved, s.Where, f.Name(), target(f.object))
	}
}

// withoutSaved returns the run without the unsaved resources that its checkpoints have saved after all. A
// runner that was killed lists everything that it had begun. A state that cannot be read proves nothing.
func (f *follower) withoutSaved(ctx context.Context, run launch.Run) launch.Run {
	if r := run.Outcome.Result; r == nil || !r.Partial || r.Unsaved == nil {
		return run
	}
	stored := f.stored(ctx)
	if stored.Instances == nil {
		return run
	}
	outcome, res, unsaved := *run.Outcome, *run.Outcome.Result, *run.Outcome.Result.Unsaved
	unsaved.Resources = slices.DeleteFunc(slices.Clone(unsaved.Resources), func(u result.UnsavedResource) bool {
		return u.Action == "delete" || u.ID != "" && stored.Has(u.Address, u.ID) // the next refresh finds how far a delete got
	})
	unsaved.Count -= len(res.Unsaved.Resources) - len(unsaved.Resources)
	res.Unsaved, outcome.Result, run.Outcome = &unsaved, &res, &outcome
	return run
}

// stored returns the object's state, or a zero one if it cannot be read.
func (f *follower) stored(ctx context.Context) (stored tfstate.File) {
	set, err := chunks.API{Secrets: f.launcher.Clients.Secrets, Leases: f.launcher.Clients.Leases}.Gather(ctx, f.object.Identity())
	if err != nil {
		return stored
	}
	if content, err := set.Source(false).Open(); err == nil {
		data, _ := io.ReadAll(content) // a part of a state does not parse
		stored, _ = tfstate.Parse(data)
	}
	return stored
}

// errDeleted prevents a new Job from being created after someone deleted the one that is followed.
var errDeleted = errors.New("the job was deleted")

// deleted reports that someone deleted the Job while it was followed, and how its pod ended if that
// still exists.
func (f *follower) deleted(ctx context.Context) error {
	end := "how it ended is unknown"
	pods, err := f.client.CoreV1().Pods(f.object.Identity().Namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + f.job})
	if err == nil {
		for _, pod := range pods.Items {
			for _, s := range pod.Status.ContainerStatuses {
				if t := s.State.Terminated; t != nil && s.Name == launch.RunnerContainer {
					r, _ := result.Decode([]byte(t.Message))
					end = fmt.Sprintf("its pod %s ended with exit code %d%s", pod.Name, t.ExitCode, did(r))
				}
			}
		}
	}
	return Exit{Code: result.ExitRetry, Err: fmt.Errorf("job %s was deleted while it was running, and %s: run %s doctor %s before you launch again",
		f.job, end, f.Name(), target(f.object))}
}
