package recovery

import (
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// defect says why only a new create finishes the object of a create that was cut off, or nothing if an update does.
// An object that a person has named may be an old one that is in use, so it has to show that itself.
func (f finding) defect(change object.Change, status provider.Status) string {
	kind := address.Type(f.address)
	hiddenStep := provider.HiddenStep(kind, change.After)
	switch {
	case f.entry.Provisioning || change.Provisioned:
		return provisionersOpen
	case provider.CutOff(kind, change.Before):
		return "its create has not ended"
	case f.entry.ImportID != "":
		return ""
	case f.entry.Failed || status.Phase == provider.Failed:
		return "its create has failed"
	case hiddenStep != "":
		return "its create may not have " + hiddenStep
	case f.known != unfinished && len(change.Replacing) > 0:
		return "an import cannot read its " + change.Replacing[0]
	}
	return ""
}

// undeletable returns [journal.Entry.Undeletable] for an object with this defect, which may be empty, and with these
// arguments in the state.
func undeletable(kind, defect string, stored object.Attributes) string {
	protection := provider.Protection(kind, stored)
	if defect == "" || protection == "" {
		return ""
	}
	return defect + ", and it cannot be replaced because " + protection
}

func askAboutUndeletable(at string, made provenObject) outcome {
	return question(halfMade, made.undeletable+": finish it by hand, and run "+failure.UntaintCommand(at)).about(made)
}

// endangersPredecessor reports whether an apply would delete the old object of a create_before_destroy, although
// nothing shows that the object of the create that was cut off works. A tainted successor is made again first.
func (f finding) endangersPredecessor(change object.Change, status provider.Status) bool {
	works := status.Phase == provider.Ready || provider.HasNoWait(change.Type, change.After)
	isVouchedFor := f.entry.ImportID != "" && status.Phase != provider.Failed
	return f.hasPredecessor && !works && !isVouchedFor && f.defect(change, status) == ""
}

const unconfirmedSuccessor = "its create was interrupted, and nothing shows that the new object is ready, so the old object is kept too: check that the new one works"
