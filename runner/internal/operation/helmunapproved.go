package operation

import (
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/naming"
)

// isUnapprovedApply is also true for an apply that guards its deletes.
func (r Request) isUnapprovedApply() bool {
	return r.Op == naming.Apply && r.Approval.ExpectPlan == "" && r.Approval.Await == 0
}

// mayReleaseHelmLock reports whether an apply without an approval has a cut-off Helm upgrade on record. Such an apply
// plans first, because only a plan shows whether the upgrade has left its release locked.
func (o *Operation) mayReleaseHelmLock() bool {
	for at, update := range o.Resumption.CutOff() {
		if address.Type(at) == provider.HelmType && update.Stage.WasCutOff() {
			return o.isUnapprovedApply()
		}
	}
	return false
}
