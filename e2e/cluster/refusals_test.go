//go:build e2e

package cluster

import (
	"bytes"
	"compress/gzip"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// refusals returns faults in which the API server does not allow something, or no longer does.
func refusals() []fault {
	return []fault{
		{
			name: "quota of pods", variables: quick, template: deadline(10 * time.Second), ends: never, locks: free,
			prepare: quota("pods", "0"), repair: noQuota,
		},
		{
			name: "quota of Secrets", variant: true, variables: quick, locks: free,
			prepare: quota("count/secrets", "1"), repair: noQuota,
			ends: func(e ending) bool { return e.exit > 0 && e.result != nil && e.result.Error != nil },
		},
		{
			// Nothing can be saved anywhere, but the result must name what was created.
			name: "rights taken away", variables: slow, locks: stale, lost: true, template: impatient,
			hit:  func(t *testing.T, s *subject, _ *batchv1.Job) { s.withoutRights(t) },
			ends: unsaved(result.SavedLost),
			repair: func(t *testing.T, s *subject, job string) {
				s.rights(t)
				s.forgive(t, job)
			},
		},
		{
			name: "rights taken away, rescue directory", variant: true, variables: slow, locks: stale,
			template: func(t *launch.Template) {
				impatient(t)
				rescueTo(dataDir)(t)
			},
			hit:  func(t *testing.T, s *subject, _ *batchv1.Job) { s.withoutRights(t) },
			ends: unsaved(result.SavedRescueDir),
			repair: func(t *testing.T, s *subject, job string) {
				s.rights(t)
				s.restoreRescued(t)
				s.forgive(t, job)
			},
		},
	}
}

// impatient makes a Job's runner give up soon.
func impatient(t *launch.Template) { t.LockTimeout = new(time.Second) }

func rescueTo(dir string) func(*launch.Template) {
	return func(t *launch.Template) { t.Env = append(t.Env, corev1.EnvVar{Name: "CAPTF_RESCUE_DIR", Value: dir}) }
}

// unsaved returns a function that reports whether a run asks for a person, and says this about its state.
func unsaved(where result.Saved) func(ending) bool {
	return func(e ending) bool {
		return e.exit == result.ExitPerson && e.result != nil && e.result.State != nil && e.result.State.Saved == where
	}
}

// quota limits how much of something a namespace may have.
func quota(what, amount string) func(*testing.T, *subject) {
	return func(t *testing.T, s *subject) {
		t.Helper()
		quotas := s.client.CoreV1().ResourceQuotas(s.object.Namespace)
		q := &corev1.ResourceQuota{Name: "tight", Spec: corev1.ResourceQuotaSpec{
			Hard: corev1.ResourceList{corev1.ResourceName(what): resource.MustParse(amount)},
		}}
		if _, err := quotas.Create(t.Context(), q, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		poll(t, "the quota", func(ctx context.Context) (bool, error) {
			seen, err := quotas.Get(ctx, q.Name, metav1.GetOptions{})
			return err == nil && len(seen.Status.Hard) > 0, err
		})
	}
}

func noQuota(t *testing.T, s *subject, _ string) {
	t.Helper()
	if err := s.client.CoreV1().ResourceQuotas(s.object.Namespace).Delete(t.Context(), "tight", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
}

// withoutRights removes the runner's permissions while the second file is being created, and waits
// until that file exists.
func (s *subject) withoutRights(t *testing.T) {
	t.Helper()
	s.awaitSecond(t)
	if err := s.client.RbacV1().RoleBindings(s.object.Namespace).Delete(t.Context(), "captf-runner", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	poll(t, "the second file", func(context.Context) (bool, error) { return s.made("second"), nil })
}

func (s *subject) rights(t *testing.T) {
	t.Helper()
	kubectl(t, "-n", s.object.Namespace, "apply", "-f", deploy(t, "rbac.yaml"))
}

// forgive deletes a Job that could not save its state. It also checks that nothing is launched before that.
func (s *subject) forgive(t *testing.T, job string) {
	t.Helper()
	if l := <-s.launch(t, naming.Apply, quick, nil).failed; !strings.Contains(l.Error(), launch.ReasonStateUnsaved) {
		t.Errorf("a launch on top of a state that was not saved: %v", l)
	}
	kubectl(t, "-n", s.object.Namespace, "delete", "job", job)
}

// restoreRescued follows the runbook: a restore Job, which gets the stale lock handed down,
// restores the state from the rescue directory.
func (s *subject) restoreRescued(t *testing.T) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(s.data, "*.tfstate"))
	if err != nil || len(files) != 1 {
		t.Fatalf("rescued states: %v, %v; want one", files, err)
	}
	state, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write(state)
	_ = z.Close()
	backup := &corev1.Secret{Name: "demo-backup", Data: map[string][]byte{"0": packed.Bytes()}}
	if _, err := s.client.CoreV1().Secrets(s.object.Namespace).Create(t.Context(), backup, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+root)
	e := s.run(t, naming.Restore, func(job *batchv1.Job) {
		setFlag(job, "--restore-chunks=1")
		setFlag(job, "--restore-resources=1")
		pod := &job.Spec.Template.Spec
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "backup", Secret: &corev1.SecretVolumeSource{SecretName: backup.Name}})
		pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "backup", MountPath: naming.ConfigPath + "/restore"})
	})
	if !succeeded(e) || handedDown(e) != string(result.OutcomeReleased) {
		t.Fatalf("the restore ended so: %s", e)
	}
}
