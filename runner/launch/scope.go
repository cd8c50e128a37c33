package launch

import (
	"encoding/json"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// PartialInputs is the inputs hash of a state after a targeted apply or destroy. No inputs have it,
// so the next apply is due whatever they are.
const PartialInputs = "partial"

// scopeMark returns a scope as it is recorded on a Job, empty if it changes nothing.
func scopeMark(s *naming.Scope) string {
	text, _ := json.Marshal(s) // cannot fail for strings and a bool
	if s == nil || string(text) == "{}" {
		return ""
	}
	return string(text)
}

// ScopeOf returns the scope that a Job was created with, or nil. One that cannot be read counts as
// targeted, so that the Job proves nothing about the whole state.
func ScopeOf(job *batchv1.Job) (s *naming.Scope) {
	if mark := job.Annotations[AnnotationScope]; mark != "" && json.Unmarshal([]byte(mark), &s) != nil {
		return &naming.Scope{Targets: []string{mark}}
	}
	return s
}

// ends reports whether the end of the object is desired: a destroy of everything.
func (d Desired) ends() bool { return d.Op == naming.Destroy && !d.Scope.Targeted() }

// ends reports whether the run is a destroy of everything.
func (r Run) ends() bool { return r.Op == naming.Destroy && !r.Scope.Targeted() }

// appliedHash returns the inputs hash of the state after the run, empty if it stays as it is.
func (r Run) appliedHash() string {
	switch {
	case !mutates(r.Op) || r.ends():
		return ""
	case r.Scope.Targeted(): // also if it failed halfway
		return PartialInputs
	case r.verdict() != Succeeded:
		return ""
	}
	return r.InputsHash
}
