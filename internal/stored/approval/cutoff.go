package approval

// Update is an update that was begun, and not seen to succeed.
type Update struct {
	Stage Stage `json:"stage"`
	// Began is [Steps.UpdateBegan].
	Began int64 `json:"began,omitempty"`
	Wait  Wait  `json:"wait,omitempty"`
}

// Wait says what has become of the last wait for the object of an [Update].
type Wait string

// The values of a Wait.
const (
	NotAwaited Wait = ""
	Awaited    Wait = "begun"    // a run is waiting, or was evicted or killed while it waited
	GivenUp    Wait = "given-up" // the wait has timed out, or a person has cancelled it
)

// NoteUpdates brings [Ledger.CutOff] up to date with the progress of an apply.
func (r *Ledger) NoteUpdates(resources map[string]Steps) {
	for at, steps := range resources {
		known := r.CutOff[at]
		isNews := known.Stage != steps.Update || known.Began != steps.UpdateBegan
		switch {
		case steps.Update == Ended || steps.Delete == Ended:
			delete(r.CutOff, at)
		case steps.Update != Waiting && isNews:
			if r.CutOff == nil {
				r.CutOff = map[string]Update{}
			}
			r.CutOff[at] = Update{Stage: steps.Update, Began: steps.UpdateBegan}
		}
	}
}

// NoteWait sets the wait of a cut-off update, if there is one at this address.
func (r *Ledger) NoteWait(at string, wait Wait) {
	if update, isCutOff := r.CutOff[at]; isCutOff {
		update.Wait = wait
		r.CutOff[at] = update
	}
}

// CancelWaits gives up the waits that have begun, and reports whether there were any.
func (r *Ledger) CancelWaits() (cancelled bool) {
	for at, update := range r.CutOff {
		if update.Wait == Awaited {
			r.NoteWait(at, GivenUp)
			cancelled = true
		}
	}
	return cancelled
}
