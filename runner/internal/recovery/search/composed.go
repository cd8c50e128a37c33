package search

import (
	"cmp"
	"context"
	"maps"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// composed is the [way] that builds the import ID from the planned arguments, for the types whose ID format is known.
// It runs no command.
type composed struct{}

func (composed) find(_ context.Context, _ *Search, creates []Create) (map[string]Answer, error) {
	answers := map[string]Answer{}
	for _, c := range creates {
		reported := maps.Clone(c.After)
		reported["id"] = c.ID
		derived, byID := c.withPlace(provider.ImportID(c.Type, c.After)), c.withPlace(cmp.Or(provider.ImportID(c.Type, reported), c.ID))
		switch {
		case derived != "" && derived != c.ID: // the recovery has already tried c.ID
			answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: derived}}, Complete: true}
		case byID != c.ID:
			answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: byID}}}
		}
	}
	return answers, nil
}

// withPlace adds the resource's configured place, such as its region, to an import ID, if the provider needs that.
func (c Create) withPlace(id string) string {
	if id == "" {
		return ""
	}
	return provider.WithPlace(c.Type, id, c.Arguments())
}
