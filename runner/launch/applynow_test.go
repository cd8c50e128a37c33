//go:build integration

package launch

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

func (m *managed) annotate(value string) {
	m.spec.Schedule = m.spec.Schedule.For(&metav1.ObjectMeta{Annotations: map[string]string{AnnotationApplyNow: value}})
}

func TestEachValueOfTheAnnotationAppliesOnce(t *testing.T) {
	m := applied(t)
	for _, value := range []string{"11", "1", "11", "x requested:1", "1"} {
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

// 9ad90a2d has a request only in the tick, on its Job and on the state.
func TestRequestOfAnOlderLauncherIsCarriedOutOnce(t *testing.T) {
	m := applied(t)
	m.annotate("1")
	job := m.starts(naming.Apply)
	if got := job.Annotations[annotationRequest]; got != "1" {
		t.Errorf("the Job has the request %q", got)
	}
	clients := m.launcher.Clients
	_, err := clients.Jobs.Patch(t.Context(), job.Name, types.MergePatchType, annotationPatch("", map[string]string{annotationRequest: ""}), metav1.PatchOptions{})
	m.must(err)
	m.end(job, jobtest.Succeeded)
	m.comesTo(ReasonDone)
	m.inputs("b")
	m.run(naming.Apply, jobtest.Succeeded)
	m.comesTo(ReasonDone)

	older := `{"job":"j","at":"2026-12-01T00:00:00Z","inputsHash":"h2:0","tick":"i@1 requested:2"}`
	base := naming.StateSecret(naming.Suffix(m.object.id), 0)
	_, err = clients.Secrets.Patch(t.Context(), base, types.MergePatchType, annotationPatch("", map[string]string{annotationLastRequest: older}), metav1.PatchOptions{})
	m.must(err)
	m.annotate("2")
	m.comesTo(ReasonDone)
	m.annotate("3")
	m.starts(naming.Apply)
}
