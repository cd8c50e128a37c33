package forget

import (
	"context"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/parts"
	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// remove deletes the stack's records and Jobs, then the state and its journal, and finally marks the state's copies as
// forgotten. The order keeps a launcher from starting with an empty state if remove is interrupted: the launcher
// finds either the state itself, or unmarked copies, which make it report the state as lost.
func (r Request) remove(ctx context.Context, p Present, lockID string) error {
	copies, err := r.Copies().List(ctx, r.Object) // list again, to include the backup that was just made
	if err != nil {
		return err
	}
	if err := r.endApprovals(ctx, p.runs); err != nil {
		return err
	}
	jobs, err := r.endHistory(ctx, p.runs)
	if err != nil {
		return err
	}
	if err := r.deleteRecords(ctx); err != nil {
		return err
	}
	for _, job := range jobs {
		if err := r.deleteJob(ctx, job); err != nil {
			return err
		}
	}
	// This deletes the lock too.
	err = r.Chunks().Delete(ctx, chunks.Deletion{Object: r.leaseOwner(), Jobs: p.dead, StaleLock: lockID, AlthoughResources: true})
	if err != nil {
		return err
	}
	if err := parts.Drop(ctx, r.Clients.Secrets, naming.JournalSecret(r.Suffix), 0); err != nil {
		return fmt.Errorf("delete the journal: %w", err)
	}
	return r.markCopies(ctx, copies)
}

func (r Request) histories() store.Store { return store.Store{Secrets: r.Secrets()} }

// endApprovals ends the approval of an unfinished apply. It also invalidates the hashes of the stack's plans, so that
// nobody can approve one afterwards.
func (r Request) endApprovals(ctx context.Context, runs []launch.Run) error {
	hashes := []string{""}
	for _, run := range runs {
		if run.Op != naming.Plan || run.Outcome == nil || run.Outcome.Result == nil {
			continue
		}
		plan := run.Outcome.Result.Plan
		if plan != nil && !plan.Empty() {
			hashes = append(hashes, plan.Hash)
		}
	}
	for _, hash := range hashes {
		if err := r.histories().EndApproval(ctx, r.Object, "captf state forget", hash); err != nil {
			return err
		}
	}
	return nil
}

// endHistory records the runs in the history, because their Jobs are about to be deleted, and lets the history expire
// as after a destroy. It returns those Jobs.
func (r Request) endHistory(ctx context.Context, runs []launch.Run) (jobs []*batchv1.Job, err error) {
	var known []history.Run
	for _, run := range runs {
		job, err := r.Clients.Jobs.Get(ctx, run.Name, metav1.GetOptions{})
		if err != nil {
			return nil, fmt.Errorf("get job %s: %w", run.Name, err)
		}
		jobs = append(jobs, job)
		if !run.ByCAPTF {
			known = append(known, store.RunOf(job))
		}
	}
	return jobs, r.histories().End(ctx, r.Object, time.Now(), known...)
}

// deleteRecords deletes the recorded roots, and the copies that runs keep of the state and its outputs.
func (r Request) deleteRecords(ctx context.Context) error {
	names := []string{naming.PreRunSecret(r.Suffix, 0), ownoutputs.SecretName(r.Suffix)}
	for _, slot := range rootslot.All() {
		names = append(names, slot.Secret(r.Suffix))
	}
	for _, name := range names {
		if err := parts.Drop(ctx, r.Clients.Secrets, name, 0); err != nil {
			return fmt.Errorf("delete secret %s: %w", name, err)
		}
	}
	return nil
}

// deleteJob deletes a Job and its config Secrets. The Job has to go because a launcher that finds the Job of an apply,
// but no state, reports the state as lost. The Secrets are deleted first: they may hold credentials, and after a
// restore of the cluster they may have no owner that takes them along.
func (r Request) deleteJob(ctx context.Context, job *batchv1.Job) error {
	configs, err := r.Clients.Secrets.List(ctx, metav1.ListOptions{LabelSelector: labels.Set{launch.LabelConfig: job.Name}.String()})
	if err != nil {
		return fmt.Errorf("list the config secrets of job %s: %w", job.Name, err)
	}
	for _, config := range configs.Items {
		err := r.Clients.Secrets.Delete(ctx, config.Name, metav1.DeleteOptions{})
		if err != nil && !absent.Is(err) {
			return fmt.Errorf("delete secret %s: %w", config.Name, err)
		}
	}
	err = r.Clients.Jobs.Delete(ctx, job.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &job.UID}, PropagationPolicy: new(metav1.DeletePropagationBackground),
	})
	if err != nil && !absent.Is(err) {
		return fmt.Errorf("delete job %s: %w", job.Name, err)
	}
	return nil
}

// markCopies annotates the backups and rescue sets as forgotten. It marks the newest one last, because a launcher looks
// at that one to decide whether a missing state is lost.
func (r Request) markCopies(ctx context.Context, sets []backup.Set) error {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"true",%q:%q}}}`, copies.Forgotten, copies.ForgottenAt, time.Now().UTC().Format(time.RFC3339))
	for _, set := range slices.Backward(sets) {
		if set.Forgotten {
			continue
		}
		first := set.Secrets()[0] // the first of the set's Secrets that still exist
		_, err := r.Secrets().Patch(ctx, first, types.MergePatchType, patch, metav1.PatchOptions{})
		if err != nil && !absent.Is(err) {
			return fmt.Errorf("mark secret %s as forgotten: %w", first, err)
		}
	}
	return nil
}
