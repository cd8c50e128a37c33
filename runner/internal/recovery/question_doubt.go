package recovery

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// examined returns the attempt behind a question, if the question has exactly one candidate and a plan has read that
// object. Otherwise it returns nil.
func (r *Recovery) examined(f finding) *attempt {
	a, all := r.worklist.attemptOf(f), f.outcome.candidates
	if a == nil || !a.shown.Imports || len(all) != 1 || all[0].importID != a.offer.ImportID {
		return nil
	}
	return a
}

// doubts returns the reasons not to accept a candidate with --import, apart from its age and the missing proof that the
// killed run has made it. The texts contain no values, which may be secret.
func (r *Recovery) doubts(f finding) []string {
	all := []string{r.harmOfAccepting(f)}
	if a := r.examined(f); a != nil && f.outcome.why == noProof {
		all = append(all, a.difference(), r.worklist.obstacle(a))
	}
	return slices.DeleteFunc(all, func(doubt string) bool { return doubt == "" })
}

// harmOfAccepting says how the next apply would harm the object after an --import, for example by replacing it. It
// returns "" if the apply would at most update the object.
func (r *Recovery) harmOfAccepting(f finding) string {
	if r.Destroys || f.inState() {
		return ""
	}
	a := r.examined(f)
	if a != nil && a.shown.ReplacedFor() != "" {
		return "a run refuses its --import until the root has its " + a.shown.ReplacedFor()
	}
	if data := provider.BootData(address.Type(f.address)); data != "" && (a == nil || a.shown.Replaces()) {
		if sought := r.worklist.attemptOf(f); sought == nil || !sought.searched() || sought.planned.MaySet(data) {
			return acceptingReplaces
		}
	}
	if a == nil {
		return ""
	}
	c := a.shown
	switch {
	case isReplaced(c, r.Steps.Args.Replace), len(c.Replacing) > 0, c.Provisioned, a.entry.Provisioning:
		return acceptingReplaces
	case c.StopsFor() != "":
		return "an apply would stop this machine to change its " + c.StopsFor() + ", and " + acceptingStops
	}
	return ""
}

// difference says how the candidate differs from the plan, or nothing.
func (a *attempt) difference() string {
	if provider.IsTypedKubernetes(a.kind()) {
		return a.whyUnprovenInNamespace(a.shown)
	}
	if path := cmp.Or(cmp.Or(a.planned.Match(a.shown.Before).Lacks...), a.shown.Overwritten()); path != "" {
		return "it lacks the planned " + path
	}
	return ""
}

// obstacle says why a person has to check a candidate individually, and cannot accept it in a list with others, even if
// it has the planned values. It returns "" if there is no reason.
func (w *worklist) obstacle(a *attempt) string {
	if i := slices.IndexFunc(w.attempts, a.sharesOffer); i >= 0 {
		return "its ID also fits " + w.attempts[i].address
	}
	switch {
	case a.hasRivals:
		return "other objects fit in part"
	case a.hasPredecessor:
		return "an apply deletes the object that it succeeds"
	case w.dependsOn(a.address, w.remade):
		return "it may be replaced with a resource that it depends on"
	case a.status.Phase == provider.Failed:
		return "it has failed"
	case slices.ContainsFunc(a.planned.LostSecrets(a.shown.Before), a.planned.Uses):
		return "an import cannot read its secret"
	}
	return ""
}

// sharesOffer reports whether another attempt may have found the same object. An equal import ID is not enough between
// different types: a Service and a ConfigMap often have the same namespace and name.
func (a *attempt) sharesOffer(other *attempt) bool {
	isOffer := func(c candidate) bool { return c.importID == a.offer.ImportID }
	hasTaken := other.inState() && other.offer.ImportID == a.offer.ImportID
	return other != a && (hasTaken || slices.ContainsFunc(other.outcome.candidates, isOffer)) &&
		(other.kind() == a.kind() || object.Same(a.kind(), a.shown.Before, other.shown.Before))
}

// lacksOnlyProof reports whether a finding's candidate fits in every way, and only lacks a proof that the killed run
// has made it. A person can then accept it together with others, in one command.
func (r *Recovery) lacksOnlyProof(f finding) bool {
	a := r.examined(f)
	if a == nil || f.outcome.why != noProof || len(r.doubts(f)) > 0 {
		return false
	}
	text := a.address + "=" + a.offer.ImportID
	return a.sameInputs && a.untimely(a.created(a.shown.Before)) == "" && r.Steps.Console.Safe(text) == text
}

// outlastsAdoption reports whether a run with --adopt-by-name might still ask about this finding, so that the flag
// should not be advised.
func (r *Recovery) outlastsAdoption(f finding) bool {
	a := r.examined(f)
	return a == nil || f.outcome.why != noProof ||
		cmp.Or(a.whyNotByName(a.shown), a.defect(a.shown, a.status), r.harmOfAccepting(f), r.worklist.obstacle(a)) != ""
}
