package operation

import (
	"context"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/recovery/helm"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// isUnapprovedApply reports whether the run is an apply that neither has an approved hash nor asks a person. Guarded
// deletes do not count as an approval.
func (r Request) isUnapprovedApply() bool {
	return r.Op == naming.Apply && !r.Approval.isRequired()
}

// helmLockGuard makes an apply save its plan after an interrupted Helm upgrade, because only a plan shows whether that
// has left its release locked.
func helmLockGuard() guard {
	return guard{subject: "a locked Helm release", ops: []naming.Op{naming.Apply}, finds: findHelmLock}
}

func findHelmLock(_ context.Context, o *Operation) need {
	if !o.isUnapprovedApply() {
		return needsNothing
	}
	for at, update := range o.Resumption.CutOff() {
		if address.Type(at) == provider.HelmType && update.Stage.WasCutOff() {
			return needsReview
		}
	}
	return needsReview.when(o.misreported != nil) // the second plan shows whether the upgrade is complete
}

// mayBeOwnHelmLock reports whether this is an apply without an approval, and the release's pending revision began at
// the time of an interrupted update that is on record.
func (o *Operation) mayBeOwnHelmLock(u helm.Upgrade) bool {
	return o.isUnapprovedApply() && u.Release.BeganWith(o.Resumption.CutOff()[u.Address])
}

// releaseOwnHelmLocks releases the Helm locks that this stack's own interrupted upgrades have left, for an apply
// without an approval. Call it only after every other check has passed.
//
// If one of the locks has to stay, the run stops. If the run went on, Helm would refuse the upgrade, and that failure
// would overwrite the record of the interrupted update. A repeat of the run needs that record, for example after the
// runner has been given the missing rights. The run goes on all the same if nobody can answer questions, and Helm then
// refuses only the locked release.
func (o *Operation) releaseOwnHelmLocks(ctx context.Context) error {
	err := o.unlockOnEvidence(ctx)
	if failure.ReasonOf(err) == result.ReasonRecovery && !o.Waits.KeepAsking {
		o.Steps.Console.Warn("Helm will refuse an upgrade of this plan", "error", err)
		return nil
	}
	return err
}

func (o *Operation) unlockOnEvidence(ctx context.Context) error {
	var own []helm.Upgrade
	var objections []string
	f := failure.New(result.ReasonRecovery, step.Recover, nil)
	for _, u := range o.helmLocks {
		if !o.mayBeOwnHelmLock(u) {
			continue
		}
		if err := o.readHelmRelease(ctx, &u); err != nil {
			return o.helmFailure(u, err)
		}
		why := u.WhyKeepLockUnapproved(o.Resumption.CutOff()[u.Address])
		if why == "" {
			own = append(own, u)
			continue
		}
		objections = append(objections, u.Address+" stays locked, because "+why+": "+advice.HelmLock(u.Cause()))
		f.Resources = append(f.Resources, result.ErrorResource{Address: u.Address, Summary: why})
		f.Cause.Objects = append(f.Cause.Objects, u.Cause())
	}
	if len(objections) > 0 {
		f.Err = fmt.Errorf("%s; then repeat this command", strings.Join(objections, "; "))
		return f
	}
	return o.unlockReleases(ctx, own)
}
