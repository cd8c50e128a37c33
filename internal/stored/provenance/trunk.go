package provenance

import (
	"fmt"
	"slices"
)

// The trunk is the branch into which work is merged. An apply must not take a stack back to an older commit of it. A
// branch that began before a colleague's merge was applied lacks that colleague's resources. Only the trunk's commits
// count, because those of other branches are squashed, amended and rebased all the time.

// Trunk is the newest commit of the trunk that an apply had. It is zero if that is not known.
type Trunk struct {
	Commit string `json:"commit"`
	// Ancestors is like [Source.Ancestors]. If a clone has not fetched Commit, only these show that it is behind.
	Ancestors []string `json:"ancestors,omitempty"`
}

func (t Trunk) descendsFrom(commit string) bool { return slices.Contains(t.Ancestors, short(commit)) }

// lacked returns the reason to doubt a [Stale] checkout.
func (t Trunk) lacked() string {
	return fmt.Sprintf("the checkout lacks commit %.8s of the trunk, which is applied already, so first fetch it, and merge or rebase", t.Commit)
}

// History is what a clone knows of its checked-out commit, and of the [Trunk] of the last apply.
type History struct {
	Head string
	// Parents has the parents of the newest commits up to Head. A shallow clone knows only the names of the oldest ones.
	Parents   map[string][]string
	IsShallow bool
	// Shared is the merge base of Head and the applied commit of the trunk. It is empty if the clone lacks that commit.
	Shared string
	// IsRewritten is true if the clone has that commit, and shows that the trunk no longer does, as after an amend.
	IsRewritten bool
}

// Standing says whether a checkout has the commit of a [Trunk].
type Standing int

// The values of a [Standing].
const (
	Unrelated Standing = iota // nothing is recorded, or that commit is of another repository or was rewritten
	Hidden                    // a shallow clone may have that commit among those that it does not show
	Current                   // it has that commit
	Stale                     // it lacks that commit, and has one of its ancestors
)

// On returns the standing of the checkout. It is a pure function.
func (h History) On(t Trunk) Standing {
	var hasAncestor, isCut bool
	seen := map[string]bool{}
	for queue := []string{h.Head}; len(queue) > 0; queue = queue[1:] {
		commit := queue[0]
		parents, isShown := h.Parents[commit]
		switch {
		case t.Commit == "":
		case commit == t.Commit || h.Shared == t.Commit:
			return Current
		case seen[commit]:
		case commit == h.Shared || t.descendsFrom(commit):
			hasAncestor = true
		case isShown:
			queue = append(queue, parents...)
		default:
			isCut = true
		}
		seen[commit] = true
	}
	switch {
	case h.IsShallow && isCut: // even if an ancestor was found: the search may have reached it through an old branch that was merged later
		return Hidden
	case (hasAncestor || h.Shared != "") && !h.IsRewritten:
		return Stale
	}
	return Unrelated
}

// Next returns what an apply records, if t is what the last one has recorded. base is the merge base of its checkout and
// the trunk, and is empty if the clone has no trunk. before has the commits before base, newest first.
func (t Trunk) Next(s Standing, base string, before []string) Trunk {
	if s == Current || s == Hidden {
		if base == "" || t.descendsFrom(base) { // the clone has not fetched the trunk, or not lately
			return t
		}
		// Keep the recorded ancestors too, because a shallow clone knows few commits, and a pipeline does not apply each one.
		before = slices.Concat(before, []string{t.Commit}, t.Ancestors)
	}
	before = slices.DeleteFunc(slices.Clone(before), func(commit string) bool { return commit == base })
	return Trunk{Commit: base, Ancestors: abbreviate(before)}
}
