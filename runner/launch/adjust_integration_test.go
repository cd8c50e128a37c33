//go:build integration

package launch

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A pass refuses a template with such a hook before it takes any leases.
func TestPassRefusesAdjust(t *testing.T) {
	f := setUp(t)
	f.object.template.Adjust = func(j *batchv1.Job) { j.Spec.TTLSecondsAfterFinished = new(int32(60)) }
	f.expect(Refuse, ReasonInvalidTemplate)
	if d, job, err := f.launcher.Preview(t.Context(), f.object); d.Reason != ReasonInvalidTemplate || job != nil || err != nil {
		t.Errorf("preview: %+v, job %v, error %v", d, job, err)
	}
	if list, err := f.client.BatchV1().Jobs(f.object.id.Namespace).List(t.Context(), metav1.ListOptions{}); err != nil || len(list.Items) > 0 {
		t.Errorf("jobs %v, error %v", list.Items, err)
	}
	if got := f.leases(""); len(got) > 0 {
		t.Errorf("leases were taken: %v", got)
	}
}
