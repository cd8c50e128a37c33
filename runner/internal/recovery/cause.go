package recovery

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// maxCandidates is how many candidates of one object a cause has. The log has all.
const maxCandidates = 3

// questions returns what a person has to answer. An object that only waits for another is no question.
func (r *Recovery) questions(stuck []finding) (all []cause.Object) {
	for _, f := range stuck {
		if f.outcome.cause == postponed {
			continue
		}
		o := cause.Object{Kind: cause.Question, Address: f.address, Answered: cause.Mark(f.entry.ImportID), NoImport: r.cannotImport(f)}
		switch made := f.outcome.object; f.outcome.cause {
		case secretLost:
			o.Kind = cause.LostSecret
			o.Attribute = made.lostSecret
			if made.importID != "" {
				o.Candidates = []string{made.importID}
			}
		case halfMade:
			o.Kind = cause.HalfMade
			o.Tainted = made.undeletable != "" || !provider.SucceedsAtStop(address.Type(f.address))
		}
		for _, c := range f.outcome.candidates {
			if !c.failed && len(o.Candidates) < maxCandidates {
				o.Candidates = append(o.Candidates, c.importID)
			}
		}
		all = append(all, o)
	}
	return all
}

func (r *Recovery) cannotImport(f finding) bool {
	return slices.Contains(r.withoutImport, address.Type(f.address))
}

// typesWithoutImport returns the types of which a provider has said that it cannot import them. The plugin SDK names
// the type. The plugin framework does not, so its error counts only if no other import can have caused it.
func (p importPlan) typesWithoutImport(offers []*attempt) (types []string) {
	var failed []string
	for _, a := range offers {
		if !p.changes[a.address].Imports {
			failed = append(failed, a.kind())
		}
	}
	slices.Sort(failed)
	failed = slices.Compact(failed)
	for _, d := range p.errors {
		if d.Summary == "Resource Import Not Implemented" && len(failed) == 1 {
			return failed
		}
		for _, kind := range failed {
			if strings.Contains(d.Summary+d.Detail, "resource "+kind+" doesn't support import") {
				types = append(types, kind)
			}
		}
	}
	return types
}
