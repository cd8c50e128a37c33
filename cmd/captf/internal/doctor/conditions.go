package doctor

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// ofConditions returns a finding for each status condition of the stack's Workspace, except the condition about the
// state. It leaves out a condition's message if one of the given findings already has it. Most bad conditions are
// only notes, because they are temporary, or the other findings cover their causes.
func (s Observed) ofConditions(others []Finding) (all []Finding) {
	if s.ConditionsErr != nil {
		return []Finding{{Area: "status", Level: Note, Text: s.ConditionsErr.Error()}}
	}
	for _, c := range s.Conditions {
		if c.Type == state.ConditionType { // skip this condition: the doctor has read the state and the lock itself
			continue
		}
		f := Finding{Area: "status", Level: Fine, Text: fmt.Sprintf("%s is %s, %s", c.Type, c.Status, c.Reason)}
		if !mentions(others, c.Message) && !mentions(all, c.Message) {
			f.Text += ": " + c.Message
		}
		for _, r := range s.Runs {
			if r.Outcome != nil && r.Outcome.Message != "" && mentions(others, describe(r.Name, *r.Outcome)) {
				f.Text = strings.Replace(f.Text, ": "+result.Plain(r.Outcome.Message), "", 1)
			}
		}
		bad := metav1.ConditionFalse
		if c.Type == launch.ConditionDrifted {
			bad = metav1.ConditionTrue
		}
		if c.Status == bad || c.Reason == launch.ReasonFailed {
			f.Level = Note
		}
		// No Job starts until a person has changed the spec, so no other finding shows these.
		if c.Reason == launch.ReasonInvalidTemplate || c.Reason == launch.ReasonChunkedState {
			f.Level = Problem
		}
		if c.Reason == launch.ReasonFailed {
			f.Text += "; the controller tries again within ten minutes"
		}
		if c.Reason == launch.ReasonNeedsApproval {
			f.Next = fmt.Sprintf("%s approve %s -n %s", s.Captf, s.Object.Name, s.Object.Namespace)
		}
		all = append(all, f)
	}
	return all
}

func mentions(findings []Finding, text string) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return strings.Contains(f.Text, text) })
}
