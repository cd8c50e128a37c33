//go:build matrix

package relay

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fillQuota gives the namespace a quota of Secrets that is used up. No controller runs here, so it counts the deletes itself.
func (s site) fillQuota(t *testing.T) (lift func()) {
	ctx, core := t.Context(), s.kube.Server.Clientset().CoreV1()
	quotas, secrets := core.ResourceQuotas(s.kube.Object.Namespace), core.Secrets(s.kube.Object.Namespace)
	count := func(n int64) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceSecrets: *resource.NewQuantity(n, resource.DecimalSI)}
	}
	quota, err := quotas.Create(ctx, &corev1.ResourceQuota{Name: "q", Spec: corev1.ResourceQuotaSpec{Hard: count(60)}}, metav1.CreateOptions{})
	check(t, err)
	quota.Status = corev1.ResourceQuotaStatus{Hard: count(60), Used: count(60)}
	_, err = quotas.UpdateStatus(ctx, quota, metav1.UpdateOptions{})
	check(t, err)
	freeOne := func() error {
		quota, err := quotas.Get(ctx, "q", metav1.GetOptions{})
		if err == nil {
			quota.Status.Used = count(quota.Status.Used.Name(corev1.ResourceSecrets, resource.DecimalSI).Value() - 1)
			_, err = quotas.UpdateStatus(ctx, quota, metav1.UpdateOptions{})
		}
		return err
	}
	events, err := secrets.Watch(ctx, metav1.ListOptions{ResourceVersion: "0"})
	check(t, err)
	go func() {
		for event := range events.ResultChan() {
			for isDue := event.Type == watch.Deleted; isDue; {
				isDue = apierrors.IsConflict(freeOne())
			}
		}
	}()
	isFull := func() bool {
		_, err := secrets.Create(ctx, &corev1.Secret{Name: "probe"}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return err != nil && strings.Contains(err.Error(), "exceeded quota")
	}
	harness.Until(t, "the quota applies", isFull)
	return func() {
		check(t, quotas.Delete(ctx, "q", metav1.DeleteOptions{}))
		harness.Until(t, "the quota is gone", func() bool { return !isFull() })
	}
}

func TestQuotaDoesNotTearAGrowingState(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.Default(t, "terraform").Runtime)
	s.Must(t, 0, "apply")
	s.Write(t, "ballast", ballast(1_100_000))
	s.Write(t, "large.tf", `resource "terraform_data" "large" { triggers_replace = file("ballast") }`)
	lift := s.fillQuota(t)
	for range 2 { // the second run tries to push what the first has kept
		s.Must(t, result.ExitPerson, "apply", "--lock-timeout", "0", "--on-unknown=continue") // or it would not begin without a journal
		s.WantState(t, "terraform_data.a", "terraform_data.b", "terraform_data.c")
	}
	lift()
	harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
}

func TestJournalGetsRoomInAFullQuota(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.EitherRuntime(t)[0])
	ctx, secrets := t.Context(), s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace)
	states, backups := s.kube.Library()
	for range 4 {
		secret := s.kube.Secret(t)
		secret.Data["tfstate"] = statetest.Gzip(harness.NewerThan(t, s.kube.State(t)))
		_, err := secrets.Update(ctx, secret, metav1.UpdateOptions{})
		check(t, err)
		set, err := states.Gather(ctx, s.kube.Object)
		check(t, err)
		_, _, err = backups.Take(ctx, set)
		check(t, err)
	}
	logs := map[string]string{"old": s.kube.Suffix, harness.JobUID: s.kube.Suffix, "foreign": "other"}
	for uid, suffix := range logs {
		_, err := secrets.Create(ctx, &corev1.Secret{ObjectMeta: history.LogMeta(suffix, history.Run{UID: uid})}, metav1.CreateOptions{})
		check(t, err)
	}
	s.fillQuota(t)
	s.Write(t, "main.tf", harness.RootModule)
	s.Variables(t, nil)
	reached, open := s.Hold(t, "before-create-first")
	l := s.Start(t, "apply", "--keep-log", "--job-name", "job", "--job-uid", harness.JobUID)
	reached(l)
	l.Await(t, "there is a journal", func() bool { return s.kube.Journal(t).Pending() })
	open()
	o := l.Finish(t)
	left, err := backups.List(ctx, s.kube.Object)
	if o.Code != 0 || len(left) != 2 || strings.Count(o.Stderr, "logs=["+history.LogName("old")+"]") != 1 {
		t.Errorf("want two backups, and one warning that names the only old log: %d, %v\n%s", len(left), err, o)
	}
	s.kube.Read(t, history.LogName("foreign"))
}
