//go:build integration

package launch

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"time"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

func (m *managed) render(declared ...string) {
	files, err := Root{Declared: declared}.Files()
	m.must(err)
	m.spec.Files = files
}

func TestNoApplyStartsWithAnUndeclaredVariable(t *testing.T) {
	m := manage(t)
	m.spec.Variables = map[string]json.RawMessage{"size": []byte("3")}
	m.render("other")
	m.comesTo(ReasonNoVariables)
	m.shows(ConditionReady, "False WaitingForVariables: does not pass size to the module")
	m.shows(ConditionReady, "False WaitingForVariables: Root.Declared")
	m.wantJobs(0)

	m.render("size")
	m.run(naming.Apply, jobtest.Succeeded)
	m.comesTo(ReasonDone)
	m.render()
	m.comesTo(ReasonNoVariables)
	m.spec.Schedule.Deleting = true
	m.starts(naming.Destroy)
}

func TestNoJobStartsIfOnlyTheTemplateNamesTheModule(t *testing.T) {
	m := manage(t)
	m.spec.Template.Module = "/modules/network"
	m.render()
	m.comesTo(ReasonInvalidTemplate)
	m.shows(ConditionReady, "False InvalidTemplate: set Root.Source")
	m.wantJobs(0)

	files, err := Root{Source: "/modules/network"}.Files()
	m.must(err)
	m.spec.Files = files
	m.starts(naming.Apply)
}

func TestAppliedRootWithoutItsSourceStaysUsable(t *testing.T) {
	m := manage(t)
	m.render()
	m.spec.Template.Module = "/modules/network"
	for _, desired := range []Desired{{Op: naming.Destroy}, {Op: naming.Drift, UseApplied: true}, {Op: naming.Apply}} {
		o := observation{Object: m.object.id, Desired: desired, Template: m.spec.Template}
		_, _, err := o.order(corev1.ObjectReference{}, Decision{Attempt: 1}, m.spec.Files, 1)
		if isRefused := strings.Contains(fmt.Sprint(err), "set Root.Source"); isRefused != (desired.Op == naming.Apply) {
			t.Errorf("%+v: %v", desired, err)
		}
	}
}

func TestObjectThatWasAppliedWithAnUndeclaredVariableStaysReady(t *testing.T) {
	m := manage(t)
	m.spec.Variables = map[string]json.RawMessage{"size": []byte("3")}
	m.render()
	asReleased, err := m.launcher.resolve(t.Context(), m.spec)
	m.must(err)
	asReleased.undeclared = nil
	p, err := m.launcher.passes(t.Context(), m.object.id, asReleased)
	m.must(err)
	m.end(m.getJob(p.report.Created), jobtest.Succeeded)

	m.comesTo(ReasonDone)
	m.comesTo(ReasonDone)
	m.shows(ConditionReady, "True Applied")
	if got := m.events()[string(eventUndeclared)]; got != 1 {
		t.Errorf("%d events, want one", got)
	}
	m.spec.Schedule.DriftEvery = time.Minute
	m.ahead = time.Hour
	m.spec.Schedule.Remediate = true
	m.run(naming.Drift, reports(`"drift":{"detected":true,"update":1}`))
	m.spec.Schedule.DriftEvery = 0
	m.comesTo(ReasonDone)
	m.shows(ConditionReady, "True Applied")
	m.shows(ConditionDrifted, "True DriftDetected")
}
