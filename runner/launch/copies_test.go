//go:build integration

package launch

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/launch/internal/reader"
	"github.com/captf/captf-runner/runner/naming"
)

// In these tests no pod of a copy ever starts by itself. Those in e2e/launch have the real Job controller and runner.

func (f *fixture) backUpNamespace() *jobtest.Backup {
	f.Helper()
	backup, err := jobtest.BackUp(f.Context(), f.client, f.object.id.Namespace)
	f.must(err)
	return backup
}

func (f *fixture) getJob(name string) *batchv1.Job {
	f.Helper()
	job, err := f.launcher.Clients.Jobs.Get(f.Context(), name, metav1.GetOptions{})
	f.must(err)
	return job
}

// addPod gives a Job a pod with this status, and returns its name.
func (f *fixture) addPod(job *batchv1.Job, suffix string, status corev1.PodStatus) string {
	f.Helper()
	pods := f.client.CoreV1().Pods(job.Namespace)
	meta := metav1.ObjectMeta{Name: job.Name + "-" + suffix, Labels: job.Spec.Template.Labels}
	pod, err := pods.Create(f.Context(), &corev1.Pod{ObjectMeta: meta, Spec: job.Spec.Template.Spec}, metav1.CreateOptions{})
	f.must(err)
	pod.Status = status
	_, err = pods.UpdateStatus(f.Context(), pod, metav1.UpdateOptions{})
	f.must(err)
	return pod.Name
}

var unsavedEnd = jobtest.End{
	Message: `{"version":1,"op":"apply","state":{"saved":"rescued","where":"secret/x"},"error":{"kind":"step","reason":"state-write"}}`,
	Code:    4, Condition: batchv1.JobReasonPodFailurePolicy, Serial: 1,
}

func TestUnsavedStateOfACopyStillBlocks(t *testing.T) {
	for name, released := range map[string]bool{"today's job": false, "a released version's job": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := setUp(t)
			first := f.finish(f.start(), unsavedEnd)
			before := f.wantHistory("apply StateUnsaved")
			backup := f.backUpNamespace()
			if released {
				delete(backup.Jobs[0].Annotations, jobmark.Original)
			}
			f.must(backup.Restore(t.Context()))

			running, err := reader.Running(t.Context(), f.launcher.Clients.Jobs, nil)
			if len(running) > 0 || err != nil {
				t.Errorf("%v count towards the limit of running jobs, error %v", running, err)
			}
			f.expect(Book, ReasonFinished)
			if deadline := *f.getJob(first.Name).Spec.ActiveDeadlineSeconds; deadline != 0 {
				t.Errorf("the copy may run for %d seconds", deadline)
			}
			f.must(f.kubelet.Expire(t.Context(), first.Name))
			f.expect(Repair, ReasonOrphaned)
			run := f.expect(Refuse, ReasonStateUnsaved).Runs[0]
			if run.UID != first.UID || !run.CreatedAt.Equal(first.CreatedAt) || !run.FinishedAt.Equal(first.FinishedAt) {
				t.Errorf("the copy stands for %+v, want %+v", run, first)
			}

			f.object.desired = Desired{Op: naming.Plan, InputsHash: "h2:1"}
			f.finish(f.start(), reports(`"op":"plan"`))
			after := f.wantHistory("apply StateUnsaved", "plan Succeeded")
			if diff := cmp.Diff(before.Runs[0], after.Runs[0]); diff != "" {
				t.Errorf("the original's run (-before +after)\n%s", diff)
			}
			f.must(f.launcher.Clients.deleteJobs(t.Context(), []Run{run}))
			if left := f.jobs(); len(left) != 1 {
				t.Errorf("the copy cannot be pruned: %+v", left)
			}
		})
	}
}

func TestUnbookedUnsavedStateOfACopyStillBlocks(t *testing.T) {
	t.Parallel()
	f := setUp(t)
	job := f.start()
	f.must(f.kubelet.Run(t.Context(), job, unsavedEnd))
	f.configMap(resultName(job), resultKey, unsavedEnd.Message)
	f.must(f.backUpNamespace().Restore(t.Context()))
	f.expect(Book, ReasonFinished) // stops the copy
	f.expect(Book, ReasonFinished)
	f.expect(Refuse, ReasonStateUnsaved)
}

func TestResultOfACopyIsNotThatOfALaterJob(t *testing.T) {
	t.Parallel()
	f := setUp(t)
	job := f.getJob(f.start())
	f.configMap(resultName(job.Name), resultKey, unsavedEnd.Message)
	job.CreationTimestamp.Time = job.CreationTimestamp.Add(time.Hour)
	e, err := f.launcher.Clients.evidence(t.Context(), workload{job: job})
	if len(e.Document) > 0 || err != nil {
		t.Errorf("the result is %s, error %v", e.Document, err)
	}
}

// The Job of the restore has completed, so it does not come back with the cluster.
func TestSettledStateOfACopyDoesNotBlockAgain(t *testing.T) {
	for name, released := range map[string]bool{"today's job": false, "a released version's job": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := setUp(t)
			apply := f.object.desired
			f.finish(f.start(), unsavedEnd)
			f.object.desired = Desired{Op: naming.Restore, InputsHash: "h2:1", Tick: "1", Restore: Restore{Set: f.secrets(naming.LabelBackup + "=true")[0]}}
			f.finish(f.start(), jobtest.Succeeded)
			backup := f.backUpNamespace()
			if released {
				for _, job := range backup.Jobs {
					delete(job.Annotations, jobmark.Original)
				}
			}
			f.must(backup.Restore(t.Context()))

			runs, err := f.launcher.Clients.Look(t.Context(), f.object.id)
			if err != nil || len(runs) != 1 || Unsaved(runs, 0) {
				t.Errorf("before any pass, the runs are %+v, error %v", runs, err)
			}
			f.object.desired = apply
			f.object.desired.InputsHash = "h2:2"
			f.expect(Book, ReasonFinished)
			f.expect(Repair, ReasonOrphaned)
			f.finish(f.start(), unsavedEnd)
			f.expect(Refuse, ReasonStateUnsaved) // the restore came before this one
		})
	}
}

// A tool may restore Jobs in any order.
func TestCopiesKeepTheOrderOfTheirOriginals(t *testing.T) {
	id := naming.Object{Kind: naming.Machine, Namespace: "n", Name: "w", Cluster: "c"}
	epoch := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	copyOf := func(op naming.Op, created, restored time.Duration) *batchv1.Job {
		name, err := naming.JobName(id, op, 1, "h2:1", "")
		if err != nil {
			t.Fatal(err)
		}
		return &batchv1.Job{
			Name: name, UID: "copy", CreationTimestamp: metav1.NewTime(epoch.Add(restored)),
			Annotations: map[string]string{jobmark.Original: original.Job{UID: "original", Created: epoch.Add(created)}.Encode()}}
	}
	runs, _ := runsOf(id, []*batchv1.Job{copyOf(naming.Destroy, time.Minute, time.Hour), copyOf(naming.Apply, 0, 2*time.Hour)})
	if runs[0].Op != naming.Apply {
		t.Errorf("the runs are in the order of the restore: %+v", runs)
	}
}

func TestCopyOfARunningJobHoldsNothing(t *testing.T) {
	t.Parallel()
	f := setUp(t)
	f.finish(f.start(), jobtest.Succeeded)
	f.object.desired.InputsHash = "h2:2"
	name := f.start()
	pod := f.addPod(f.getJob(name), "aaaaa", corev1.PodStatus{Phase: corev1.PodPending})
	f.must(f.kubelet.Lock(t.Context(), "id-1", "root@"+pod))
	if phase, err := f.launcher.Clients.Phase(t.Context(), pod); phase != "Pending" || err != nil {
		t.Errorf("the original pod is %s, error %v", phase, err)
	}
	f.configMap(changesName(name), changeListKey, `{}`)
	f.must(f.backUpNamespace().Restore(t.Context()))

	live, _, err := f.launcher.Clients.holders(t.Context(), f.object.id, time.Now())
	if len(live) > 0 || err != nil {
		t.Errorf("%v still hold leases, error %v", live, err)
	}
	f.expect(Book, ReasonFinished)
	// An older runner does not refuse, and has to end first.
	older := f.addPod(f.getJob(name), "bbbbb", corev1.PodStatus{Phase: corev1.PodRunning})
	f.expect(Follow, ReasonPodEnding)
	f.must(f.client.CoreV1().Pods(f.object.id.Namespace).Delete(t.Context(), older, metav1.DeleteOptions{}))

	outcome := f.expect(Book, ReasonFinished).Booked[0].Outcome
	if outcome.Reason != "copy" || !outcome.Unfinished || outcome.Untouched || outcome.ExitCode() != 4 {
		t.Errorf("the outcome is %+v", outcome)
	}
	f.wantHistory("apply Succeeded", "apply Interrupted")
	if left := f.leases("captf.io/lease"); len(left) > 0 {
		t.Errorf("the copy still holds %v", left)
	}
	if next := f.getJob(f.start()); next.Annotations[annotationForceUnlock] != "id-1" {
		t.Errorf("the next job is not told of the original's lock: %v", next.Annotations)
	}
}

func TestCopiedPodDoesNotChangeTheOutcome(t *testing.T) {
	refusal := corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{Name: RunnerContainer, State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{ExitCode: 4, Message: `{"version":1,"error":{"kind":"step","reason":"copy"}}`},
	}}}}
	for name, tt := range map[string]struct {
		end  jobtest.End
		want string
	}{
		"success":        {jobtest.Succeeded, "Succeeded "},
		"failure":        {jobtest.Failed, "Failed provider"},
		"the only pod":   {jobtest.End{NoPod: true, Code: 4, Condition: batchv1.JobReasonPodFailurePolicy}, "Failed copy"},
		"pod is cleared": {jobtest.End{NoPod: true, Serial: 1}, "Succeeded "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := setUp(t)
			job := f.start()
			f.must(f.kubelet.Run(t.Context(), job, tt.end))
			f.addPod(f.getJob(job), "zzzzz", refusal)
			outcome := f.expect(Book, ReasonFinished).Booked[0].Outcome
			if got := string(outcome.Verdict) + " " + outcome.Reason; got != tt.want {
				t.Errorf("the outcome is %q, want %q", got, tt.want)
			}
		})
	}
}

// The restored config Secret has no owner, so it outlives its Job with that Job's record.
func TestNameThatIsUsedAgainIsNoCopy(t *testing.T) {
	t.Parallel()
	f := setUp(t)
	name := f.start()
	f.finish(name, jobtest.Failed)
	backup := f.backUpNamespace()
	backup.Jobs = nil
	first := original.Pod{Name: name + "-aaaaa", UID: "first", Job: name, JobUID: f.getJob(name).UID}
	for i, secret := range backup.Secrets {
		if secret.Name == rootstore.ConfigName(name) {
			backup.Secrets[i].Annotations = first.Record(secret.UID)
		}
	}
	f.must(backup.Restore(t.Context()))

	if again := f.start(); again != name {
		t.Fatalf("the job is %s, want the name %s again", again, name)
	}
	f.expect(Follow, ReasonRunning)
	config, err := f.launcher.Clients.Secrets.Get(t.Context(), rootstore.ConfigName(name), metav1.GetOptions{})
	f.must(err)
	second := original.Pod{Name: first.Name, UID: "second", Job: name, JobUID: f.getJob(name).UID}
	if err := second.Check(config.ObjectMeta); err != nil {
		t.Error(err)
	}
	if first.Check(config.ObjectMeta) == nil {
		t.Error("a restored pod of the earlier job would run with the new root")
	}
}

func TestDeletedNamespaceIsNamedAsTheCause(t *testing.T) {
	for name, tt := range map[string]struct {
		deleting, emptied bool
	}{"state is still there": {true, false}, "state is gone": {true, true}, "object is still to be deleted": {false, true}} {
		t.Run(name, func(t *testing.T) {
			m := applied(t)
			namespace := m.object.id.Namespace
			m.spec.Schedule.Applied = true
			m.spec.Schedule.Deleting = tt.deleting
			if tt.emptied {
				m.must(m.client.CoreV1().Secrets(namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))
				m.comesTo("StateLost")
			}
			m.must(m.client.CoreV1().Namespaces().Delete(t.Context(), namespace, metav1.DeleteOptions{}))
			m.awaitTermination()
			status := m.comesTo("NamespaceTerminating")
			m.shows(ConditionReady, "False NamespaceTerminating: namespace "+namespace+" is being deleted")
			if status.Gone || strings.Contains(status.Decision.Message, "restore") {
				t.Errorf("the status is %+v", status)
			}
		})
	}
}

// awaitTermination waits until the admission of the API server has seen that the namespace is being deleted.
func (f *fixture) awaitTermination() {
	probe := &corev1.ConfigMap{Name: "probe"}
	for {
		_, err := f.client.CoreV1().ConfigMaps(f.object.id.Namespace).Create(f.Context(), probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if err != nil {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}
