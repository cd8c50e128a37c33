package copies

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/runner/state"
)

// keepAtLeast is the number of backups to keep, instead of [Keep], when the namespace's quota is full.
const keepAtLeast = 2

// Thin removes backups to make room in a full quota, and returns their names. It keeps fewer than [Store.Prune] does,
// but never removes the newest backup with resources of a lineage.
func (s Store) Thin(ctx context.Context, suffix string) (removed []string, err error) {
	secrets, err := s.Secrets.List(ctx, backupLabels(suffix).String())
	if err != nil {
		return nil, fmt.Errorf("list backups: %w", err)
	}
	all := sets(suffix, secrets)
	spared, err := s.lastOfLineages(ctx, suffix, all)
	if err != nil {
		return nil, err
	}
	for _, set := range surplus(all, keepAtLeast, s.now()) {
		if spared[set.Name] {
			continue
		}
		if err := s.Remove(ctx, set); err != nil {
			return removed, err
		}
		removed = append(removed, set.Name)
	}
	return removed, nil
}

// lastOfLineages returns the names of the backups that [Store.Thin] must keep: the newest backup with resources of each
// lineage. If those resources were destroyed later, it adds the empty backup that shows this. Without the empty backup,
// [Store.CheckReplaced] would report the resources as lost.
func (s Store) lastOfLineages(ctx context.Context, suffix string, all []Set) (map[string]bool, error) {
	names, found, destroyedIn := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, set := range all {
		if found[set.Lineage] {
			continue
		}
		switch content, err := s.load(ctx, suffix, set); {
		// An incomplete or damaged backup cannot be restored, so it need not be kept.
		case errors.Is(err, ErrIncomplete) || errors.As(err, new(state.Reason)):
		case err != nil:
			return nil, err
		case !set.isEmpty(content):
			found[set.Lineage] = true
			names[set.Name], names[destroyedIn[set.Lineage]] = true, true
		case destroyedIn[set.Lineage] == "":
			destroyedIn[set.Lineage] = set.Name
		}
	}
	return names, nil
}
