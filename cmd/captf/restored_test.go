//go:build integration

package main

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// putCopiedApply returns the copy of a Job whose original had the UID "original".
func putCopiedApply(t *testing.T, c *statetest.Cluster, verdict launch.Verdict) *batchv1.Job {
	putBookedApply(t, c, verdict)
	job := jobsOf(t, c)[0]
	at := job.CreationTimestamp.Time
	job.Annotations[jobmark.Original] = original.Job{UID: "original", Created: at, Finished: at}.Encode()
	return must(kubetest.Shared(t).Clientset().BatchV1().Jobs(c.Object.Namespace).Update(t.Context(), &job, metav1.UpdateOptions{}))
}

func TestNobodyAdvisesASecondRestoreForACopy(t *testing.T) {
	t.Parallel()
	restore := history.Run{UID: "second", Job: "gone", Op: naming.Restore, Outcome: "Succeeded"}
	for name, later := range map[string][]history.Run{
		"unsaved":           nil,
		"restored":          {restore},
		"and applied":       {restore, {UID: "third", Job: "gone too", Op: naming.Apply, Outcome: "Succeeded"}},
		"and a failed plan": {restore, {UID: "third", Job: "deleted", Op: naming.Plan, Outcome: "Failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := withState(t)
			runs := []history.Run{store.RunOf(putCopiedApply(t, c, launch.StateUnsaved))}
			for _, run := range later {
				run.Started = runs[0].Started
				runs = append(runs, run)
			}
			err := store.Store{Secrets: c.Secrets}.Change(t.Context(), c.Object, func(h history.History) history.History { return h.With(runs...) })
			if err != nil {
				t.Fatal(err)
			}
			for advice, command := range map[string][]string{"restore its state": {"doctor", "worker-0"}, `"waitsFor": "restore"`: {"status", "worker-0", "-o", "json"}} {
				said := admin(t).run(t, append(command, "-n", c.Object.Namespace)...).out
				if said == "" || strings.Contains(said, advice) != (later == nil) {
					t.Errorf("%s says:\n%s", command[0], said)
				}
			}
		})
	}
}

func TestHandoverOfACopyIsRead(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		owners []metav1.OwnerReference
		want   bool
	}{
		"no owner":       {nil, true},
		"the original":   {[]metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: "j", UID: "original"}}, true},
		"an earlier job": {[]metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: "j", UID: "earlier"}}, false},
	} {
		c := withState(t)
		run := store.RunOf(putCopiedApply(t, c, launch.Interrupted))
		must(c.Secrets.Create(t.Context(), &corev1.Secret{
			Name: handover.SecretName(run.Job), OwnerReferences: tt.owners,
			Data: map[string][]byte{handover.DataKey: []byte(`{"provisioners":"a.b"}`)},
		}, metav1.CreateOptions{}))
		reader := next.Reader{Client: kubetest.Shared(t).Clientset(), Namespace: c.Object.Namespace, Suffix: c.Suffix}
		facts, unread := reader.Read(t.Context(), history.Incident{Run: &run})
		if got := facts.Jobs[run.UID].Handover; len(unread) > 0 || (got != nil) != tt.want {
			t.Errorf("%s: the handover is %+v, errors %v", name, got, unread)
		}
	}
}
