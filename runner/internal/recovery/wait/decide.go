package wait

import (
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// runKind says how an apply is related to an update that was not seen to succeed.
type runKind int

const (
	resumedApply runKind = iota // it resumes the approved plan that has the update
	otherApply                  // it has another approval, or none
	warnedApply                 // as otherApply, once the update was given up
)

// facts is all that decides about such an update.
type facts struct {
	run    runKind
	stage  approval.Stage
	status provider.Status

	planned    bool // the plan changes the object again
	reliedOn   bool // the plan needs the update to have ended, and is not its fix
	asksToWait bool // the resource has an argument such as wait_for_steady_state
	lacksStep  bool // a [provider.LaterStep] may be missing
}

// decision is what a run does about an update.
type decision int

const (
	goOn   decision = iota
	inform          // go on, and say that the provider had not finished
	warn
	await
	stop
)

// decide is the table of docs/reference/recovery.md, row by row.
func decide(f facts) decision {
	orWarn := func(d decision) decision {
		if f.holdsUpRun() {
			return d
		}
		return warn
	}
	phase := f.status.Phase
	switch {
	case phase == provider.Busy:
		return orWarn(await)
	case phase == provider.Failed && !f.planned:
		return orWarn(stop)
	case f.stage == approval.Waiting:
		return goOn
	case f.lacksStep && f.stage.WasCutOff():
		return orWarn(stop)
	case phase == provider.Ready && !f.planned:
		return inform
	case f.planned && (phase == provider.Ready || f.status == provider.Status{}):
		return goOn
	case !f.planned && f.asksToWait && f.run == resumedApply:
		return stop
	}
	return warn
}

// holdsUpRun reports whether the update may make the run wait or stop.
func (f facts) holdsUpRun() bool {
	return f.run == resumedApply || (f.run == otherApply && f.stage.WasCutOff() && f.reliedOn)
}
