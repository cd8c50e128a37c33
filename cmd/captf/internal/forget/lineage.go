package forget

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// Lineage is one of the states that a stack's name has had, as its newest complete copy shows it. A name gets another
// lineage when any run follows captf state forget, so the last state says nothing about the earlier ones.
type Lineage struct {
	backup.Set
	Resources int
	// Unread is true if the copy is encrypted or damaged, so that its resources are not known.
	Unread bool
}

// MayHaveResources reports whether nothing shows that the state was destroyed. A destroy leaves an empty copy.
func (l Lineage) MayHaveResources() bool { return l.Resources > 0 || l.Unread }

// Lineages returns each state that can still be restored from a copy, newest first.
func (r Request) Lineages(ctx context.Context) (all []Lineage, _ error) {
	sets, err := r.Copies().List(ctx, r.Object)
	if err != nil {
		return nil, r.View().Error(err)
	}
	seen := map[string]bool{}
	for _, set := range sets {
		if seen[set.Lineage] || !set.Complete() {
			continue
		}
		seen[set.Lineage] = true
		l := Lineage{Set: set}
		switch content, err := r.Copies().Load(ctx, r.Object, set); {
		case errors.As(err, new(state.Reason)):
			l.Unread = true
		case err != nil:
			return nil, r.View().Error(err)
		case content.Encrypted:
			l.Unread = !set.Empty
		default:
			l.Resources = content.Summary.Resources
		}
		l.Name = r.View().Stored(l.Name)
		all = append(all, l)
	}
	return all, nil
}
