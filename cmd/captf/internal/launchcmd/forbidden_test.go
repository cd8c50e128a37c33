//go:build integration

package launchcmd

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
)

// setQuota creates a quota with the status that its controller would write.
func (t *terminal) setQuota(name corev1.ResourceName, hard, used string) {
	t.Helper()
	quotas := t.client.CoreV1().ResourceQuotas(t.namespace)
	limits := corev1.ResourceList{name: resource.MustParse(hard)}
	quota, err := quotas.Create(t.Context(), &corev1.ResourceQuota{Name: "q", Spec: corev1.ResourceQuotaSpec{Hard: limits}}, metav1.CreateOptions{})
	t.ok(err)
	quota.Status = corev1.ResourceQuotaStatus{Hard: limits, Used: corev1.ResourceList{name: resource.MustParse(used)}}
	_, err = quotas.UpdateStatus(t.Context(), quota, metav1.UpdateOptions{})
	t.ok(err)
}

// isStoppedOnceRefused reports the API server's refusal of the active Job's pod, as the Job controller does.
// The event's time is this far from now.
func (t *terminal) isStoppedOnceRefused(after time.Duration) bool {
	t.Helper()
	job := t.jobNamed(t.job())
	pod := &corev1.Pod{Name: job.Name, Spec: job.Spec.Template.Spec}
	var refusal error
	t.await("refusal", func() bool {
		_, refusal = t.client.CoreV1().Pods(t.namespace).Create(t.Context(), pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return refusal != nil
	})
	at := metav1.NewTime(time.Now().Add(after))
	_, err := t.client.CoreV1().Events(t.namespace).Create(t.Context(), &corev1.Event{
		GenerateName:   "e-",
		InvolvedObject: corev1.ObjectReference{Kind: "Job", Name: job.Name, UID: job.UID, Namespace: t.namespace},
		Type:           corev1.EventTypeWarning, Reason: "FailedCreate", Message: "Error creating: " + refusal.Error(),
		FirstTimestamp: at, LastTimestamp: at,
	}, metav1.CreateOptions{})
	t.ok(err)
	t.passes(job.Name)
	return *t.jobNamed(job.Name).Spec.ActiveDeadlineSeconds == 0
}

func TestJobIsStoppedIfWaitingCannotGetItAPod(t *testing.T) {
	limitRange := func(term *terminal) {
		limit := corev1.LimitRangeItem{Type: corev1.LimitTypeContainer, Max: corev1.ResourceList{"memory": resource.MustParse("1Gi")}}
		_, err := term.client.CoreV1().LimitRanges(term.namespace).Create(term.Context(), &corev1.LimitRange{
			Name: "range", Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{limit}},
		}, metav1.CreateOptions{})
		term.ok(err)
	}
	for message, restrict := range map[string]func(*terminal){
		"must specify limits.cpu": func(term *terminal) { term.setQuota("limits.cpu", "4", "0") },
		"raise the quota":         func(term *terminal) { term.setQuota("limits.memory", "1Gi", "0") },
		"maximum memory usage":    limitRange,
	} {
		t.Run(message, func(t *testing.T) {
			term := setUp(t)
			restrict(term)
			ended := term.begin(term.args("apply", "--memory", "2Gi")...)
			var wait time.Duration
			if message == "raise the quota" {
				wait = 2 * time.Minute
				if term.isStoppedOnceRefused(-time.Hour) || term.isStoppedOnceRefused(0) {
					t.Fatalf("the Job was stopped before the quota had refused it for a minute of this launch:\n%s", term.err)
				}
			}
			if !term.isStoppedOnceRefused(wait) {
				t.Fatalf("the Job was not stopped:\n%s", term.err)
			}
			term.ok(term.kubelet.Expire(t.Context(), term.job()))
			term.code(ended, 1)
			term.says(term.err, message, "pod-forbidden", "--job-patch", "the state was not touched")

			patch := term.write("patch.yaml", "spec: {template: {spec: {containers: [{name: runner, resources: {limits: {cpu: 1, memory: 1Gi}}}]}}}")
			ended = term.begin(term.args("apply", "--job-patch", patch)...)
			term.end(jobtest.Succeeded)
			term.code(ended, 0)
		})
	}
}

func TestFullQuotaIsWaitedFor(t *testing.T) {
	term := setUp(t)
	term.setQuota("requests.memory", "1Gi", "1Gi")
	ended := term.begin(term.args("apply")...)
	if term.isStoppedOnceRefused(0) || term.isStoppedOnceRefused(time.Hour) {
		t.Errorf("the Job was stopped:\n%s", term.err)
	}
	term.ok(term.kubelet.Expire(t.Context(), term.job()))
	term.code(ended, 3)
}

func TestInitContainerKeepsTheResourcesOfAPatch(t *testing.T) {
	term := setUp(t)
	patch := term.write("patch.yaml", `spec: {template: {spec: {
  containers: [{name: runner, resources: {limits: {cpu: 2}}}], initContainers: [{name: copy, resources: {limits: {cpu: 1}}}]}}}`)
	term.must(0, term.args("apply", "--job-patch", patch, "--detach")...)
	limit := term.jobs()[0].Spec.Template.Spec.InitContainers[0].Resources.Limits.Cpu()
	if limit.Value() != 1 {
		t.Errorf("the init container has the limit %s", limit)
	}
}
