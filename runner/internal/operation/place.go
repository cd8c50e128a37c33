package operation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/proc"
	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A run must change nothing with a login for another account, region or cluster than the state's objects are in. The
// rule is in package placement, and needs a saved plan. This file decides when a run makes one, and judges it. An
// ordinary apply in one step has none, and is watched instead (placewatch.go).

// placeCheck is what a run knows about where it works.
type placeCheck struct {
	// before is the record as the run has found it.
	before approval.Whereabouts
	// configured has the places that are known before any provider has started.
	configured placement.Configured
	// read has the addresses that the latest plan or apply has refreshed.
	read map[string]bool
	// hasPassed is true once a plan has given no reason for suspicion, or somebody has approved the plan with its suspicion.
	hasPassed bool
	// hasMany is true if that plan had so many objects that their loss would be a reason for suspicion.
	hasMany       bool
	askedForPlan  bool // the run has set plansFirst
	splitsDestroy bool // see [Operation.destroyAfterVerdict]
	saidUnshown   bool // see [Operation.sayUnshownPlaces]
}

// openPlaceCheck reads the recorded places and the configured ones, before the run starts any provider.
func (o *Operation) openPlaceCheck() {
	o.place.before = o.Resumption.Whereabouts()
	if o.guardsPlace() {
		o.place.configured = o.Root.ConfiguredPlaces()
		o.Recorder.Places.Configure(o.place.configured)
	}
}

// sayUnshownPlaces says once which places of a login the run could not check. Call it after the providers have started.
func (o *Operation) sayUnshownPlaces() {
	var providers []string
	for _, source := range o.Dir.Providers() {
		providers = append(providers, path.Base(source))
	}
	unshown := o.place.configured.Unshown(providers, o.place.before.Places, o.Recorder.Places.Places())
	if len(unshown) > 0 && !o.place.saidUnshown {
		o.place.saidUnshown = true
		o.Steps.Console.Info("the run could not check that the login is for the right place, because the providers' log and the configuration show nothing to compare for the " +
			strings.Join(unshown, " or the "))
	}
}

// guardsPlace is false under wrap, where the caller decides which commands run.
func (o *Operation) guardsPlace() bool {
	return o.Steps.Caller == nil && recorder.CreatesOutside(o.Dir.Providers())
}

// countsLosses is [placement.Facts.CountsLosses]. Under CAPTF a machine vanishes every day, and nobody can approve its
// destroy. The retry of a destroy misses what the first attempt has deleted.
func (o *Operation) countsLosses() bool {
	forgets := o.Op == naming.Refresh || o.Destroys() && !o.place.before.Destroying
	return forgets && !o.OffersNextPlan && !o.Steps.SkipsRefresh()
}

// needsPlaceCheck reports whether a command that would plan and apply in one step has to wait for the verdict on a plan.
func (o *Operation) needsPlaceCheck(ctx context.Context) bool {
	before := o.place.before
	switch {
	case !o.guardsPlace() || o.place.hasPassed:
		return false
	case before.Strayed != "", placement.Places(before.Places).HaveMoved(o.place.configured.Places):
		return true
	// A script may not pass on the signal that halts an apply. A place that has moved once would probably halt it again.
	case o.Op == naming.Apply:
		return len(before.Places) > 0 && (before.Moved || proc.MayKeepSignals(o.Steps.Runtime.Command[0]))
	}
	return len(before.Places) > 0 || o.countsLosses() && o.mayHaveManyObjects(ctx)
}

// guardPlace is called before the commands of an operation are chosen. If an apply or a destroy needs a verdict first,
// it makes the run save its plan and apply that, or it judges a plan of its own.
func (o *Operation) guardPlace(ctx context.Context) error {
	o.Recorder.Places.Restart(nil) // a recovery may have seen other places
	if o.Op != naming.Apply && o.Op != naming.Destroy || o.Approval.needsPlan() || !o.needsPlaceCheck(ctx) {
		return nil
	}
	switch {
	case o.place.askedForPlan || slices.ContainsFunc(o.Dir.Providers(), mayOpenTunnel):
		return o.checkPlace(ctx)
	case o.Op == naming.Destroy && !o.mayInvokeActions():
		o.place.splitsDestroy = true
	default:
		o.place.askedForPlan, o.Approval.plansFirst = true, true
	}
	return nil
}

// mayOpenTunnel reports whether a data source of a provider may open a tunnel. That ends with the process of the plan, so
// the plan cannot be saved and applied later.
func mayOpenTunnel(source string) bool {
	name := path.Base(source)
	return !provider.ShowsPlace(source) && name != "helm" && name != "http" && !isLogical(name+"_")
}

// checkPlace makes a plan only to judge it, and returns an error if there is suspicion.
func (o *Operation) checkPlace(ctx context.Context) error {
	defer os.Remove(o.placePlan())
	if err := o.planForPlace(ctx); err != nil {
		return err
	}
	return o.passPlace(ctx, o.placePlan())
}

// placePlan returns the file for a plan that is made for a verdict. Another plan may still be needed.
func (o *Operation) placePlan() string { return o.Dir.Plan() + ".place" }

func (o *Operation) planForPlace(ctx context.Context) error {
	args := func(a runtime.Args) []string { return o.mode(a).Plan(o.placePlan(), true) }
	_, err := o.run(ctx, step.Command{Name: step.Plan, Args: args, Locks: true, Quiet: true})
	return err
}

// passPlace returns an error unless the plan in this file gives no reason for suspicion.
func (o *Operation) passPlace(ctx context.Context, file string) error {
	suspicion, err := o.judgePlace(ctx, file)
	if err == nil && suspicion.Why != "" {
		return o.wrongPlace(suspicion)
	}
	return err
}

// judgePlace gives the verdict on the plan in this file, which the latest plan command has saved.
func (o *Operation) judgePlace(ctx context.Context, file string) (suspicion placement.Suspicion, err error) {
	if !o.guardsPlace() {
		return suspicion, nil
	}
	o.sayUnshownPlaces()
	f := placement.Facts{Recorded: o.place.before.Places, Seen: o.Recorder.Places.Places(), CountsLosses: o.countsLosses()}
	if strayed := o.place.before.Strayed; strayed != "" {
		suspicion.Why = "an earlier apply may have saved the state of the wrong place (" + strayed + ")"
	} else if f.CountsLosses || f.Recorded.HaveMoved(f.Seen) { // otherwise no object can matter
		f.Objects, err = o.refreshedObjects(ctx, file)
		suspicion = placement.Judge(f)
	}
	o.place.hasPassed, o.place.hasMany = err == nil && suspicion.Why == "", len(f.Objects) >= placement.MinLost
	return suspicion, err
}

// wrongPlace returns the failure of a run that stops because of a suspicion.
func (o *Operation) wrongPlace(suspicion placement.Suspicion) *failure.Error {
	remedy := "correct the login"
	if o.place.before.Strayed != "" {
		remedy += " and restore the state from before it"
	}
	// The addresses come last, because a result cuts off a long text.
	text := fmt.Sprintf("nothing was changed, because %s: %s, or, if all is as intended, %s", suspicion.Why, remedy, o.toAcceptPlace())
	return failure.New(result.ReasonWrongPlace, step.Plan, errors.New(withStake(text, suspicion)))
}

// toAcceptPlace says how a person makes a run go on in spite of a suspicion.
func (o *Operation) toAcceptPlace() string {
	if o.OffersNextPlan { // CAPTF offers no approval for a destroy, or for the apply of a machine
		return fmt.Sprintf("delete the record of the old place, which is %s", o.Resumption.Record)
	}
	return "approve a plan of the apply or the destroy (with --approve or --expect-plan; in a Workspace, with review: All or deletionPolicy: Review)"
}

func withStake(text string, suspicion placement.Suspicion) string {
	if len(suspicion.Objects) == 0 {
		return text
	}
	return text + "; at stake: " + firstOf(suspicion.Objects)
}

// refuseSuspected returns the failure for a saved plan with a suspicion, unless somebody has seen the suspicion, or is going to.
func (o *Operation) refuseSuspected(saved savedPlan, v verdict) *failure.Error {
	// The rest of a plan that was approved without a suspicion looks the same in any place, if only deletes are left.
	isApproved := v.coverage == wholePlan || v.coverage == restOfPlan && o.Resumption.UnfinishedWith(v.content) != ""
	if saved.suspicion.Why == "" || isApproved || o.Op == naming.Plan || o.Approval.Await > 0 {
		return nil
	}
	return o.wrongPlace(saved.suspicion)
}

// suspicionNote returns what a reviewer has to know of a suspicion. It goes before the diff.
func suspicionNote(suspicion placement.Suspicion) string {
	if suspicion.Why == "" {
		return ""
	}
	return withStake("Check the login before you approve, because "+suspicion.Why, suspicion) + ".\n\n"
}
