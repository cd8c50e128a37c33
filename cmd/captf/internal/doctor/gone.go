package doctor

import (
	"slices"

	"github.com/captf/captf-runner/runner/launch"
)

// ofGoneSuccess returns a finding if the last run has succeeded, but its Job is gone and only the history knows it. The
// newest Job that exists is then older, and says nothing about the stack. That is usual after the restore of a cluster,
// which brings back only Jobs that have not completed.
//
// The caller must make sure that s.Runs is not empty, or that the last run is a Job that the user has created from a
// manifest.
func (s Observed) ofGoneSuccess() []Finding {
	last := s.Summary.Last
	if last == nil || last.Plain != nil || last.Outcome != string(launch.Succeeded) {
		return nil
	}
	hasJob := slices.ContainsFunc(s.Runs, func(r launch.Run) bool { return string(r.UID) == last.UID })
	if hasJob || last.Started.Before(s.Runs[len(s.Runs)-1].CreatedAt) {
		return nil
	}
	return []Finding{{Level: Fine, Text: last.Job + ": " + last.Outcome + "; its Job is gone"}}
}
