package wait

import (
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
)

const (
	cutOffText = "an approved apply was cut off while it was updating these, so they may not be ready"
	unsentText = "the updates of these were cancelled or have failed, so the state may have arguments that were never sent; " +
		"if the next plan lacks the change of a value that the cloud does not return, such as a password, change that value again or set it by hand"
)

// nameCutOff warns a plan and an apply of the updates that approved applies have not finished.
func (w *Waiter) nameCutOff() {
	if w.Op != naming.Plan && w.Op != naming.Apply {
		return
	}
	cutOff, unsent := w.unfinishedUpdates()
	if !w.resumesApply() { // which finds out more
		w.alert("UpdateUnconfirmed", cutOffText, cutOff)
	}
	w.alert("ArgumentsUnsent", unsentText, unsent)
}

// Notes returns the same for the start of a plan's diff, because a reviewer may never see the log.
func (w *Waiter) Notes() (notes string) {
	add := func(text string, resources []string) {
		if len(resources) > 0 {
			notes += "Note: " + text + ": " + w.Steps.Console.Safe(strings.Join(resources, ", ")) + "\n\n"
		}
	}
	cutOff, unsent := w.unfinishedUpdates()
	add(cutOffText, cutOff)
	add(unsentText, unsent)
	return notes
}

// unfinishedUpdates returns the addresses of the updates that were cut off, and of those that may have saved more
// than they have sent.
func (w *Waiter) unfinishedUpdates() (cutOff, unsent []string) {
	updates := w.Resumption.CutOff()
	for _, at := range slices.Sorted(maps.Keys(updates)) {
		stage := updates[at].Stage
		if stage != approval.Failed && !(journal.Entry{Address: at}).StateOnly() {
			cutOff = append(cutOff, at)
		}
		if stage != approval.Begun && provider.MaySaveUnsent(at) {
			unsent = append(unsent, at)
		}
	}
	return cutOff, unsent
}

// WarnOfFailedUpdates names the updates of a command that have ended with an error. Only an approved apply leaves
// a record of them for the next run.
func (w *Waiter) WarnOfFailedUpdates(out step.Outcome) {
	if out.Output == nil {
		return
	}
	var unsent []string
	abandoned := out.Abandoned()
	for _, c := range out.Output.Changes {
		if c.Action == plan.Update && c.Failed && provider.MaySaveUnsent(c.Address) && !slices.Contains(abandoned, c) {
			unsent = append(unsent, c.Address)
		}
	}
	w.alert("ArgumentsUnsent", unsentText, unsent)
}
