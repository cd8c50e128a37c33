package recovery

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/recovery/helm"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
	"github.com/captf/captf-runner/runner/naming"
)

// attempt is the effort to bring the object of one finding into the state. Its methods decide,
// and do no I/O.
type attempt struct {
	finding
	refusal      string // why the last offer was not imported
	importFailed bool   // the runtime has failed to import the present offer
	wasMissing   bool   // it has said that there is no such object

	made       map[string]string // the IDs of what the killed run has created, by address
	parents    []string          // the resources that it depends on
	sameInputs bool              // the root and its variables are those of the killed run
	refreshed  bool              // [journal.Run.Refreshed]
	lock       string            // [journal.Run.Lock]
	started    time.Time         // of the killed run
	lastWrite  time.Time         // of that run to the journal; zero for an older runner

	neverEnded bool // the create is known not to have succeeded while its run lived

	mayAdoptByName bool // [Recovery.AdoptByName]
	byName         bool // its last offer was judged by that rule, in this run or an earlier one
	mayUseAge      bool // the run may import a Kubernetes object for its age (byage.go)
	mayBeTwin      bool // its last offer has passed by CAPTF's tags or by its age, which an identical object could have too
	hasRivals      bool // the search has found further objects, which only lack some of the planned values

	storedParent string // the address of [provider.ParentOf] its object, if the state has that
	trustsParent bool   // nobody else attaches that parent to anything

	isOwnObject func(naming.Object) bool // [Recovery.IsOwnObject]

	arguments object.Attributes // that the root sets; nil until a plan has shown them
	create    *object.Change    // from a plan without its import; nil until one has shown it
	origin    object.Origin     // its create may have unknown arguments; zero until an import needs it
	previewed bool              // such a plan was made, whether it has shown the create or not
	receipt   *receipt          // from which the offer comes, or nil
	tried     map[string]bool   // the import IDs from receipts that were not its object

	planned  object.Change // what the search has looked for; zero until then
	answer   search.Answer // without the objects that are known not to be the one
	offer    search.Candidate
	metadata search.Candidate // the age and the field managers of the offer, if that is a Kubernetes object with a fixed name
	install  helm.Install     // if a plan has imported the offer, and that is a Helm release

	shown  object.Change // by the plan that has judged the offer
	status provider.Status
	stored object.Attributes // of the object that the state had at its address before that plan, if any
}

func (a *attempt) kind() string { return address.Type(a.address) }

// earliest returns when the create can have begun.
func (a *attempt) earliest() time.Time { return cmp.Or(a.entry.Began, a.started) }

// makeOffer lets the next plan import a candidate. from is the receipt that names it, or nil.
func (a *attempt) makeOffer(c search.Candidate, from *receipt) {
	a.offer, a.shown, a.metadata = c, object.Change{}, search.Candidate{}
	a.receipt = from
	a.become(outcome{kind: offered})
}

func (a *attempt) searched() bool { return a.planned.Address != "" }

// inFlight reports whether nobody knows that the object exists.
func (a *attempt) inFlight() bool { return a.known == mayExist }

// cutOff reports whether the provider was not seen to finish the create.
func (a *attempt) cutOff() bool { return a.inFlight() || !a.entry.Began.IsZero() }

func (a *attempt) finishedButMissing() bool { return !a.inFlight() && !a.inState() }

// isSettled reports whether no later run has to look for the object.
func (a *attempt) isSettled() bool {
	return a.inState() || a.is(absent) || a.is(madeAgain)
}

// holder returns the address under which an object is already managed, or "" if it is not.
func (a *attempt) holder(o object.Attributes, stored []object.Stored) string {
	kind := provider.Canonical(a.kind())
	for _, s := range stored {
		// A replacement may have the ID of the old object, but only once that is gone.
		replaced := s.Address == a.address && (!a.inFlight() || a.entry.DeletesFirst)
		if !replaced && object.Same(kind, s.Attributes, o) && provider.Canonical(address.Type(s.Address)) == kind {
			return s.Address
		}
	}
	return ""
}

// inside returns the arguments by which an object lies inside one that the killed run has made. The
// resource has to depend on that parent, since its name may also exist in another account or cluster.
func (a *attempt) inside(o object.Attributes) []string {
	parents := maps.Clone(a.made)
	maps.DeleteFunc(parents, func(at, _ string) bool { return !slices.Contains(a.parents, address.WithoutKeys(at)) })
	return a.planned.Parents(o, parents)
}

// useSearch takes in the answer of the search.
func (a *attempt) useSearch(answer search.Answer, stored []object.Stored) {
	if answer.Generated {
		a.useGenerated(answer, stored)
		return
	}
	var whole, partial []search.Candidate
	for _, found := range answer.Candidates {
		if found.Attributes == nil {
			whole = append(whole, found)
			continue
		}
		alreadyManaged := a.holder(found.Attributes, stored) != ""
		if alreadyManaged {
			continue
		}
		match := a.planned.Match(found.Attributes)
		switch {
		case a.unseen && !match.Named && len(a.inside(found.Attributes)) == 0:
			answer.Complete = false // too little to stop a run for a create that probably never began
		case len(match.Lacks) == 0:
			whole = append(whole, found)
		default:
			partial = append(partial, found) // it may be half made
		}
	}
	a.hasRivals = len(whole)+len(partial) > 1
	answer.Candidates = whole
	if len(whole) == 0 {
		answer.Candidates = partial
	}
	a.choose(answer)
}

// choose moves the attempt on by the candidates that are left.
func (a *attempt) choose(answer search.Answer) {
	a.answer = answer
	a.importFailed = false
	switch {
	case len(answer.Candidates) == 1 && !answer.More:
		a.makeOffer(answer.Candidates[0], nil)
	case len(answer.Candidates) == 0 && !answer.More:
		a.notThere()
	case len(answer.Candidates) == 0 && a.unseen:
		a.end(unknown)
	case len(answer.Candidates) == 0:
		a.refuse("several objects match, and the provider does not name them")
	default:
		a.refuse("several objects match")
	}
}

// notThere ends an attempt for which the search has found no object. That proves nothing if the root has
// changed, since the object has the arguments of the old one.
func (a *attempt) notThere() {
	searchWasConclusive := a.answer.Complete && a.sameInputs && (a.answer.Generated || a.planned.Identified())
	if searchWasConclusive {
		a.end(absent)
	} else {
		a.end(unknown)
	}
}

// end ends an attempt that has no object to show.
func (a *attempt) end(kind outcomeKind) {
	a.become(outcome{kind: kind, why: a.refusal, guess: a.guess()})
}

// guess returns the import ID of the offer if that only follows from the plan, and otherwise nothing.
func (a *attempt) guess() string {
	if !a.searched() || a.receipt != nil || a.offer.Attributes != nil {
		return ""
	}
	return a.offer.ImportID
}

// refuse records that an object which exists was not taken.
func (a *attempt) refuse(why string) {
	a.refusal = why
	switch {
	case a.inFlight():
		a.askToChoose(why, a.answer.Candidates...)
	case a.searched() || a.entry.ImportID != "":
		a.become(question(unimportable, why))
	default:
		a.become(outcome{kind: sought})
	}
}

// verdict is the judgement on one import.
type verdict struct {
	why       string // why the object must not enter the state; empty if it may
	failed    bool   // the import itself has failed
	missing   bool   // there is no such object
	foreign   bool   // the object is known not to be the one
	later     bool   // another plan may judge it otherwise
	byName    bool   // only its name speaks for it
	mayBeTwin bool   // CAPTF's tags or its age stand in for a receipt
}

const (
	notImported = "an import does not yield it"
	noProof     = "nothing proves that the killed run made it"

	acceptingReplaces = "if you accept it, the apply deletes it and makes another"
	acceptingStops    = "--import accepts that stop"
	olderThanCreate   = "older than the create, so probably somebody else's"
)

// unimported is the verdict on an import that has failed. missing is true if there is no such object.
func (a *attempt) unimported(missing bool) verdict {
	return verdict{why: notImported, failed: true, missing: missing, foreign: a.offer.Attributes == nil}
}

// conclude moves an attempt on after the verdict on its offer.
func (a *attempt) conclude(v verdict) {
	a.importFailed, a.wasMissing = v.failed, v.missing
	a.byName = v.byName || a.entry.ByName
	a.mayBeTwin = v.mayBeTwin
	switch {
	case v.why == "":
		a.become(outcome{kind: imported})
	case a.receipt != nil:
		a.become(outcome{kind: sought})
		a.refusal = v.why
		a.tried[a.offer.ImportID] = !v.later
	case a.inFlight() && v.missing && a.offer.Attributes == nil: // a listed object may only be slow to show
		a.notThere()
	case a.inFlight() && v.foreign:
		a.end(unknown)
	case a.searched() && !a.inFlight() && (v.missing || v.foreign):
		a.end(unknown) // keep the reason why the import by its own ID failed, which is more useful
	default:
		a.refuse(v.why)
	}
}

// check judges an object that a plan has imported for the attempt.
func (a *attempt) check(change object.Change, p proof, stored []object.Stored) verdict {
	o := change.Before
	if p.later {
		return verdict{why: cmp.Or(p.doubt, "the object may be that of another resource"), later: true}
	}
	if holder := a.holder(o, stored); holder != "" {
		return verdict{why: "the import yields the object of " + holder, foreign: true}
	}
	if argument := change.Misplaced(o); argument != "" && a.entry.ImportID == "" {
		return verdict{why: "the import yields an object with another " + argument + " than the root plans", foreign: true}
	}
	differs := a.planned.Match(o).Differs
	if a.inFlight() && !p.holds && len(differs) > 0 {
		// In a cluster, a webhook or a person may have changed a label of the run's own object.
		return verdict{why: "it has another " + differs[0] + " than the root plans", foreign: !provider.CreatesAtOnce(a.kind())}
	}
	if argument := change.ReplacedFor(); argument != "" {
		return verdict{why: "the import yields an object that the root would replace, because of " + argument}
	}
	switch {
	case p.holds && !o.Created().IsZero() && o.Created().Before(a.started.Add(-clockSkew)):
		return verdict{why: "it is older than the killed run"}
	case p.holds && a.sameInputs && change.OtherTag() != "": // a released runner also took receipts from a runtime in a provisioner
		return verdict{why: "it has another " + change.OtherTag() + " than the root plans"}
	case p.holds:
		return verdict{}
	case p.doubt != "":
		return verdict{why: p.doubt}
	case a.receipt != nil:
		return verdict{why: "the import yields another object than the cloud has accepted"}
	case a.isProvenByParent():
		return verdict{}
	case a.isProvenByTags(o), a.isProvenByAge(change):
		return verdict{mayBeTwin: true}
	case a.inFlight() && a.restsOnName(o):
		return verdict{why: a.whyNotByName(change), byName: true}
	case a.inFlight():
		why := a.whyUnproven(change)
		if why != "" && provider.CutOff(a.kind(), o) {
			why += "; its install is pending, so accepting it uninstalls it and installs it again"
		}
		return verdict{why: why}
	case a.entry.ImportID != "", a.entry.ID != "" && o.ID() == a.entry.ID, a.derived() && a.sameInputs: // some types get a new ID with each import
		return verdict{}
	}
	return verdict{why: "the import yields an object with another ID", foreign: true}
}

// derived reports whether the offer is the one object that can have the planned arguments.
func (a *attempt) derived() bool { return a.offer.Attributes == nil && a.answer.Complete }

const (
	// clockSkew is how much earlier than its create an object may say that it was made. Clouds round
	// down to seconds.
	clockSkew = 2 * time.Second
	// stampDelay is how much later.
	stampDelay = 10 * time.Minute
)

// whyUnproven says why an object without a receipt may be somebody else's, or nothing if it is the killed
// run's. A name, tags and a creation time prove nothing: a create can run for minutes without an error and
// without having made anything, while a foreign object has all three.
func (a *attempt) whyUnproven(imported object.Change) string {
	o := imported.Before
	match := a.planned.Match(o)
	parents := a.inside(o)
	// A cloud makes some objects by itself inside a new one, such as the interface of an instance.
	singledOut := a.derived() || slices.ContainsFunc(match.Agrees, func(path string) bool {
		return !a.planned.IsPlace(path) && !slices.Contains(parents, path)
	})
	switch {
	case a.entry.Failed:
		return "the create had failed, perhaps because this object was there before"
	case a.kind() == provider.HelmType:
		return a.whyUnprovenRelease(o)
	case len(parents) == 0:
		return noProof
	case provider.IsTypedKubernetes(a.kind()):
		return a.whyUnprovenInNamespace(imported)
	case !singledOut:
		return "no name or tag shows that it is the same object"
	}
	return a.untimely(a.created(o))
}

// created returns when the imported object was made, or zero if neither the import nor the search says so.
func (a *attempt) created(o object.Attributes) time.Time {
	return cmp.Or(o.Created(), a.offer.Attributes.Created(), a.metadata.Attributes.Created())
}

// untimely says why an object of this age is not that of the create, or nothing if it may be.
func (a *attempt) untimely(created time.Time) string {
	tooOld := created.Before(a.earliest().Add(-clockSkew))
	tooNew := created.After(a.earliest().Add(stampDelay))
	if created.IsZero() || (!tooOld && !tooNew) {
		return ""
	}
	return "it was made at " + created.UTC().Format(time.RFC3339) + ", and the create began at " + a.earliest().Format(time.RFC3339)
}

// candidate is an object that a person may accept.
type candidate struct {
	importID string
	age      string // such as "made at …", if that is known
	failed   bool   // an import by this ID has failed
}

// askToChoose leaves the choice among some objects to a person.
func (a *attempt) askToChoose(why string, among ...search.Candidate) {
	q := question(unproven, why)
	for _, found := range among {
		created := found.Attributes.Created()
		if found.ImportID == a.offer.ImportID {
			created = a.created(a.shown.Before)
		}
		q.candidates = append(q.candidates, candidate{importID: found.ImportID, age: a.remarkOnAge(created), failed: a.importFailed})
	}
	a.become(q)
}

func (a *attempt) remarkOnAge(created time.Time) string {
	if created.IsZero() {
		return ""
	}
	if created.Before(a.earliest().Add(-clockSkew)) {
		return olderThanCreate
	}
	return advice.Age(created)
}
