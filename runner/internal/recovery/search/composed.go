package search

import (
	"cmp"
	"context"
	"maps"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// composed builds the import ID from the planned arguments, for types whose import ID is known to
// consist of those. It runs no command.
type composed struct{}

func (composed) find(_ context.Context, _ *Search, creates []Create) (map[string]Answer, error) {
	answers := map[string]Answer{}
	for _, c := range creates {
		reported := maps.Clone(c.After)
		reported["id"] = c.ID
		derived, byID := c.inPlace(provider.ImportID(c.Type, c.After)), c.inPlace(cmp.Or(provider.ImportID(c.Type, reported), c.ID))
		switch {
		case derived != "" && derived != c.ID: // the reported ID has been tried
			answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: derived}}, Complete: true}
		case byID != c.ID:
			answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: byID}}}
		}
	}
	return answers, nil
}

// inPlace returns the import ID of an object in the place that the resource sets.
func (c Create) inPlace(id string) string {
	if id == "" {
		return ""
	}
	return provider.InPlace(c.Type, id, c.Arguments())
}
