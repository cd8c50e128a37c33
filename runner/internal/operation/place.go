package operation

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/proc"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// placeGuard stops a run whose login is for another account, region or cluster than the state's objects are in. The
// rule is in package placement. An ordinary apply in one step has no plan to judge, and is watched instead (placewatch.go).
func placeGuard() guard {
	return guard{
		subject: "a login for another account or cluster",
		ops:     []naming.Op{naming.Apply, naming.Destroy, naming.Plan, naming.Refresh, naming.Drift},
		finds:   func(ctx context.Context, o *Operation) need { return o.place.need(ctx) },
		judge:   func(ctx context.Context, o *Operation, p *madePlan) (verdict, error) { return o.place.verdict(ctx, p) },
	}
}

// placeCheck is what a run knows about where it works.
type placeCheck struct {
	*Operation
	// before is the record as the run has found it.
	before approval.Whereabouts
	// configured has the places that are known before any provider has started.
	configured placement.Configured
	// read has the addresses that the latest plan or apply has refreshed.
	read map[string]bool
	// hasPassed is true once a plan has given no reason for suspicion, or somebody has approved the plan with its suspicion.
	hasPassed bool
	// hasMany is true if that plan had so many objects that their loss would be a reason for suspicion.
	hasMany     bool
	wasHalted   bool // see [errHalted]
	saidUnshown bool // see [placeCheck.sayUnshown]
}

// open reads the recorded places and the configured ones, before the run starts any provider.
func (p *placeCheck) open() {
	p.before = p.Resumption.Whereabouts()
	if p.isOn() {
		p.configured = p.Root.ConfiguredPlaces()
		p.Recorder.Places.Configure(p.configured)
	}
}

// sayUnshown says once which places of a login the run could not check. Call it after the providers have started.
func (p *placeCheck) sayUnshown() {
	var providers []string
	for _, source := range p.Dir.Providers() {
		providers = append(providers, path.Base(source))
	}
	unshown := p.configured.Unshown(providers, p.before.Places, p.Recorder.Places.Places())
	if len(unshown) > 0 && !p.saidUnshown {
		p.saidUnshown = true
		p.Steps.Console.Info("the run could not check that the login is for the right place, because the providers' log and the configuration show nothing to compare for the " +
			strings.Join(unshown, " or the "))
	}
}

// isOn reports whether the run checks its place. Under captf-runner wrap it does not, because the caller decides which
// commands run.
func (p *placeCheck) isOn() bool {
	return p.Steps.Caller == nil && recorder.CreatesOutside(p.Dir.Providers())
}

// countsLosses is [placement.Facts.CountsLosses]. Under CAPTF a machine vanishes every day, and nobody can approve its
// destroy. The retry of a destroy misses what the first attempt has deleted.
func (p *placeCheck) countsLosses() bool {
	forgets := p.Op == naming.Refresh || p.Destroys() && !p.before.Destroying
	return !p.UnderCAPTF && !p.Steps.SkipsRefresh() && (forgets || p.isFirstApply())
}

// isFirstApply reports whether the run applies or plans a state on which no apply of this program has begun, such as one
// that was moved in. Nothing has shown yet that its login finds the state's objects.
func (p *placeCheck) isFirstApply() bool {
	isUnrecorded := len(p.before.Places) == 0 && !p.before.Applying
	return isUnrecorded && !p.Destroys() && p.Found.LacksApply != nil && p.Found.LacksApply()
}

// comparesReleases reports whether the run uses [placement.JudgeReleases]. Under CAPTF it does not, because nobody
// could approve a destroy that this check has stopped.
func (p *placeCheck) comparesReleases() bool {
	isHelm := func(source string) bool { return path.Base(source) == "helm" }
	return !p.UnderCAPTF && !p.Steps.SkipsRefresh() && slices.ContainsFunc(p.Dir.Providers(), isHelm)
}

func (p *placeCheck) need(ctx context.Context) need {
	changesResources := p.Op == naming.Apply || p.Op == naming.Destroy
	switch {
	case p.leastShape().isReviewed || !p.needsVerdict(ctx): // needsVerdict comes last, because it may run a command
		return needsNothing
	case p.wasHalted, changesResources && slices.ContainsFunc(p.Dir.Providers(), mayOpenTunnel):
		return needsAnyPlan
	}
	return needsSavedPlan
}

// needsVerdict reports whether a command that would plan and apply in one step has to wait for the verdict on a plan.
func (p *placeCheck) needsVerdict(ctx context.Context) bool {
	switch {
	case !p.isOn() || p.hasPassed:
		return false
	case p.wasHalted, p.before.Strayed != "", placement.Places(p.before.Places).HaveMoved(p.configured.Places):
		return true
	case len(p.before.Places) == 0:
		return p.Op == naming.Destroy && p.comparesReleases() || p.countsLosses() && p.mayHaveManyObjects(ctx)
	// A script may not pass on the signal that halts an apply. A place that has moved once would probably halt it again.
	case p.Op == naming.Apply:
		return p.before.Moved || proc.MayKeepSignals(p.Steps.Runtime.Command[0])
	}
	return true
}

// mayOpenTunnel reports whether a data source of a provider may open a tunnel. That ends with the process of the plan, so
// the plan cannot be saved and applied later.
func mayOpenTunnel(source string) bool {
	name := path.Base(source)
	return !provider.ShowsPlace(source) && name != "helm" && name != "http" && !isLogical(name+"_")
}

// verdict judges the plan that the latest command has made.
func (p *placeCheck) verdict(ctx context.Context, made *madePlan) (verdict, error) {
	suspicion, err := p.suspect(ctx, made)
	if err != nil || suspicion.Why == "" {
		return verdict{}, err
	}
	if p.shape.isReviewed {
		p.Steps.Console.Warn("the plan may be for the wrong place, because " + suspicion.Why)
	}
	made.elsewhere = suspicion.Count()
	note := withStake("Check the login before you approve, because "+suspicion.Why, suspicion) + ".\n\n"
	return verdict{refusal: p.wrongPlace(suspicion), weight: warns, note: note}, nil
}

func (p *placeCheck) suspect(ctx context.Context, made *madePlan) (suspicion placement.Suspicion, err error) {
	if !p.isOn() {
		return suspicion, nil
	}
	p.sayUnshown()
	f := placement.Facts{Recorded: p.before.Places, Seen: p.Recorder.Places.Places(), CountsLosses: p.countsLosses()}
	if strayed := p.before.Strayed; strayed != "" {
		suspicion.Why = "an earlier apply may have saved the state of the wrong place (" + strayed + ")"
	} else if f.CountsLosses || p.comparesReleases() || f.Recorded.HaveMoved(f.Seen) { // otherwise the objects cannot change the verdict
		f.Objects, err = p.refreshedObjects(ctx, made)
		if suspicion = placement.Judge(f); suspicion.Why == "" && p.comparesReleases() {
			suspicion = placement.JudgeReleases(f, p.before.Installing)
		}
	}
	p.hasPassed, p.hasMany = err == nil && suspicion.Why == "", len(f.Objects) >= placement.MinLost
	return suspicion, err
}

// wrongPlace returns the failure of a run that stops because of a suspicion.
func (p *placeCheck) wrongPlace(suspicion placement.Suspicion) *failure.Error {
	remedy := "correct the login"
	if p.before.Strayed != "" {
		remedy += " and restore the state from before it"
	}
	// The addresses come last, because a result cuts off a long text.
	text := fmt.Sprintf("nothing was changed, because %s: %s, or, if all is as intended, %s", suspicion.Why, remedy, p.toAccept())
	return failure.New(result.ReasonWrongPlace, step.Plan, errors.New(withStake(text, suspicion)))
}

// toAccept says how a person makes a run go on in spite of a suspicion.
func (p *placeCheck) toAccept() string {
	if p.UnderCAPTF {
		return fmt.Sprintf("delete the record of the old place, which is %s", p.Resumption.Record)
	}
	return toApprove
}

const toApprove = "approve a plan of the apply or the destroy (with --approve or --expect-plan; in a Workspace, with review: All or deletionPolicy: Review)"

func withStake(text string, suspicion placement.Suspicion) string {
	if len(suspicion.Objects) == 0 {
		return text
	}
	return text + "; at stake: " + firstOf(suspicion.Objects)
}
