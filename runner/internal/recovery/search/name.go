package search

import (
	"context"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// byName is the [way] that tries the planned name as the import ID, which is right for most objects with a fixed name.
// It runs no command. If the import fails, that proves nothing, unless the type is known to import by its name.
type byName struct{}

func (byName) find(_ context.Context, _ *Search, creates []Create) (map[string]Answer, error) {
	answers := map[string]Answer{}
	for _, c := range creates {
		id := c.Name()
		if id == "" || id == c.ID { // the recovery has already tried c.ID
			continue
		}
		if namespace := c.After["metadata.0.namespace"]; namespace != "" {
			id = namespace + "/" + id
		}
		answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: c.withPlace(id)}}, Complete: provider.ImportsByName(c.Type, c.Unknown)}
	}
	return answers, nil
}
