package copies

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/runner/state"
)

// keepAtLeast takes the place of [Keep] when a quota is full.
const keepAtLeast = 2

// Thin is [Store.Prune] for a full quota. It returns the names of the backups that it has removed.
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

// lastOfLineages names the newest backup with resources of each lineage. If that lineage was destroyed later, it also
// names the backup that shows it, without which [Store.CheckReplaced] would take the resources for lost.
func (s Store) lastOfLineages(ctx context.Context, suffix string, all []Set) (map[string]bool, error) {
	names, found, destroyedIn := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, set := range all {
		if found[set.Lineage] {
			continue
		}
		switch content, err := s.load(ctx, suffix, set); {
		case errors.Is(err, ErrIncomplete) || errors.As(err, new(state.Reason)): // nobody can restore it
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
