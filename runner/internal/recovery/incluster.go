package recovery

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/captf/captf-runner/runner/internal/recovery/helm"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

const madeByOthers = "its field managers show that another program than the provider has made it"

// whyUnprovenInNamespace says why a typed Kubernetes object may be somebody else's, or returns "". It compares the
// object with the plan, because even in a namespace that the killed run has made, a colleague may have created objects
// since. The object needs each planned value that an import reads. What the server or a webhook has added does not
// count, unless it forces a replacement. An object with a generate_name also has to be the only candidate, and needs the
// provider's field manager, HashiCorp, and a creation time that fits.
func (a *attempt) whyUnprovenInNamespace(imported object.Change) string {
	switch argument := a.planned.Unconfirmed(imported); {
	case a.metadata.ByOthers:
		return madeByOthers
	case argument == "id" && imported.Replaces():
		return "the plan of a replacement cannot confirm its values"
	case argument != "":
		return "nothing shows that it has the planned " + argument
	case a.derived():
		return ""
	case !a.answer.Generated:
		return "nothing shows that it is the only such object"
	case provider.HidesValues(a.kind(), a.planned.After):
		return "an import cannot read all its values"
	case !a.offer.ByProvider:
		return madeByOthers
	}
	return a.whyNotOfThisRun(a.offer.Attributes.Created())
}

// whyUnprovenRelease says why a Helm release may be somebody else's or must not be installed again, or returns "".
// The release has to be revision 1 and still pending-install, with the planned chart, version and values, and with no
// chart value that the plan lacks. It also has to be made while the killed run's create was running.
func (a *attempt) whyUnprovenRelease(o object.Attributes) string {
	inNewNamespace := len(a.inside(o)) > 0
	return cmp.Or(a.install.WhyNotRepeat(inNewNamespace), a.whyNotOfThisRun(o.Created()))
}

// whyNotOfThisRun says why an object that has the planned values may still be somebody else's. It returns "" if the
// root module and its variables are unchanged, and the object was made while the killed run's create was running.
//
// That time lasts from the start of the create until the run's last write to the journal, with [clockSkew] to spare at
// both ends, and for at most [stampDelay]. An older runner's journal lacks the time of its last write, so no object
// passes.
func (a *attempt) whyNotOfThisRun(created time.Time) string {
	// If the create had begun before the last write to the journal, that write would have recorded its start.
	began := cmp.Or(a.entry.Began, a.lastWrite)
	switch {
	case !a.sameInputs:
		return "the root or its variables have changed since, so its values prove nothing"
	case created.IsZero(), created.Before(began.Add(-clockSkew)), created.After(a.lastWrite.Add(clockSkew)):
		return "nothing shows that it was made while the create was running"
	}
	return a.untimely(created)
}

// useGenerated continues with the objects whose names have the planned generate_name as their prefix. It drops those
// that are far older than the run, or that belong to another resource. Different values do not rule an object out,
// because a webhook or a person may have changed them.
func (a *attempt) useGenerated(answer search.Answer, stored []object.Stored) {
	finished := slices.Collect(maps.Values(a.made))
	answer.Candidates = slices.DeleteFunc(slices.Clone(answer.Candidates), func(c search.Candidate) bool {
		return a.isFarOlderThanRun(c) || slices.Contains(finished, c.ImportID) || a.holder(c.Attributes, stored) != ""
	})
	a.choose(answer)
}

// isFarOlderThanRun reports whether a listed object is older than the killed run by more than a skewed clock explains.
func (a *attempt) isFarOlderThanRun(listed search.Candidate) bool {
	created := listed.Attributes.Created()
	return !created.IsZero() && created.Before(a.started.Add(-stampDelay))
}

// readInstalls gathers the facts about the Helm releases that a plan has imported for creates in flight.
func (r *Recovery) readInstalls(ctx context.Context, offers []*attempt, p importPlan) {
	ctx, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
	defer cancel()
	for _, a := range offers {
		if change := p.changes[a.address]; change.Imports && a.inFlight() && a.kind() == provider.HelmType {
			a.install = helm.ReadInstall(ctx, r.Cluster, r.Dir.Root, a.planned, change.Before)
		}
	}
}
