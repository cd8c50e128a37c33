//go:build integration

package launchcmd

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
)

// warn creates a warning event like those of the Job controller.
func (t *terminal) warn(job, reason, message string) {
	t.Helper()
	e := &corev1.Event{
		GenerateName:   "e-",
		InvolvedObject: corev1.ObjectReference{Kind: "Job", Name: job, UID: t.jobNamed(job).UID, Namespace: t.namespace},
		Type:           corev1.EventTypeWarning, Reason: reason, Message: message,
	}
	if _, err := t.client.CoreV1().Events(t.namespace).Create(t.Context(), e, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// passes waits until a complete pass has seen everything that exists now.
func (t *terminal) passes(job string) {
	t.Helper()
	for range 2 { // the pass that prints the first event may have read the pods before it
		t.fences++
		text := fmt.Sprintf("fence %d", t.fences)
		t.warn(job, "Fence", text)
		t.awaitText(text)
	}
}

// What keeps a Job from starting is retried again and again, but only reported once: a quota that
// rejects one pod after another, or an image whose pull fails, backs off and fails again. The pod
// has no node here, so its log is empty.
func TestRepeatedNewsAreToldOnce(t *testing.T) {
	term := setUp(t)
	ended := term.begin(term.args("apply")...)
	job := term.job()
	const refusal = "is forbidden: exceeded quota: pods"
	for _, suffix := range []string{"x1y2z", "9abcd"} {
		term.warn(job, "FailedCreate", fmt.Sprintf("Error creating: pods %q %s", job+"-"+suffix, refusal))
	}
	pods := term.client.CoreV1().Pods(term.namespace)
	pod, err := pods.Create(t.Context(), &corev1.Pod{
		Name: job + "-x1y2z", Labels: podLabels(term.jobs()[0]),
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "runner", Image: "module"}}},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, reason := range []string{"ErrImagePull", "ImagePullBackOff", "ErrImagePull"} {
		waiting := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: "no such image"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "runner", State: waiting}}
		if pod, err = pods.UpdateStatus(t.Context(), pod, metav1.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
		term.passes(job)
	}
	if err := pods.Delete(t.Context(), pod.Name, *metav1.NewDeleteOptions(0)); err != nil {
		t.Fatal(err)
	}
	term.end(jobtest.End{NoPod: true, Condition: batchv1.JobReasonDeadlineExceeded})
	term.code(ended, 3)
	term.says(term.err, "what held it up: pod "+pod.Name+": ErrImagePull: no such image")
	for _, text := range []string{refusal, "is waiting: ErrImagePull no such image", "is waiting: ImagePullBackOff no such image"} {
		if n := strings.Count(term.err.String(), text); n != 1 {
			t.Errorf("%q is told %d times:\n%s", text, n, term.err)
		}
	}
}

// podLabels returns the labels that the Job controller gives a Job's pods.
func podLabels(job batchv1.Job) map[string]string {
	labels := map[string]string{batchv1.JobNameLabel: job.Name, batchv1.ControllerUidLabel: string(job.UID)}
	maps.Copy(labels, job.Spec.Template.Labels)
	return labels
}
