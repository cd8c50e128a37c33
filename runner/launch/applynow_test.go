//go:build integration

package launch

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

func (m *managed) annotate(value string) {
	m.spec.Schedule = m.spec.Schedule.For(&metav1.ObjectMeta{Annotations: map[string]string{AnnotationApplyNow: value}})
}

func TestEachValueOfTheAnnotationAppliesOnce(t *testing.T) {
	m := applied(t)
	for _, value := range []string{"11", "1", "11"} {
		m.annotate(value)
		m.run(naming.Apply, jobtest.Succeeded)
		m.comesTo(ReasonDone)
	}
	m.inputs("b")
	m.run(naming.Apply, jobtest.Succeeded)
	m.comesTo(ReasonDone)
	m.deleteJobs()
	m.comesTo(ReasonDone)
	m.annotate("")
	m.comesTo(ReasonDone)
}

func TestAnnotationKeepsThePauseAndTheReview(t *testing.T) {
	m := applied(t)
	m.spec.Schedule.Review, m.spec.Schedule.Paused = ReviewAll, true
	m.annotate("1")
	m.comesTo(ReasonPaused)
	m.spec.Schedule.Paused = false
	m.run(naming.Plan, reports(`"plan":{"hash":"p2:1","update":1}`))
	m.spec.Schedule.ApprovedPlan = m.comesTo(ReasonNeedsApproval).Plan.Hash
	if args := m.run(naming.Apply, jobtest.Succeeded); !strings.Contains(args, "--expect-plan=p2:1") {
		t.Errorf("unapproved: %s", args)
	}
	m.comesTo(ReasonDone)
}
