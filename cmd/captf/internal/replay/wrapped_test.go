package replay

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestWrappedJobNeedsFlags(t *testing.T) {
	job := jobOf(t, busyJob)
	job.Spec.Template.Spec = corev1.PodSpec{Containers: []corev1.Container{{Command: strings.Fields("/captf/bin/captf-runner wrap -- terragrunt run --all apply")}}}
	for _, flags := range [][]string{nil, {"--root=/src"}} {
		_, err := InPod(t.Context(), withCloud, job, Options{Flags: flags})
		if isRefused := err != nil && strings.Contains(err.Error(), "would reach the live state"); isRefused != (flags == nil) {
			t.Errorf("%q: %v", flags, err)
		}
	}
}
