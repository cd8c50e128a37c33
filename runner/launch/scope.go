package launch

import (
	"encoding/json"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/internal/statecmd"
	"github.com/captf/captf-runner/runner/naming"
)

// PartialInputs is the inputs hash of a state that is not known to match any inputs: during an
// apply, after a change that failed or was targeted, and after the restore of a copy without a hash.
// No inputs have it, so the next apply is due whatever they are.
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

// writes reports whether what is desired changes resources or edits the state. An edit is otherwise like
// a refresh: it leaves the inputs hash alone, or a controller would apply between two edits that belong
// together, and create again what the first has removed.
func (d Desired) writes() bool {
	c, _ := statecmd.Of(d.Op, d.Scope) // no Job runs an invalid one
	return mutates(d.Op) || c.Edits
}
