package result

// Exit codes of the runner.
const (
	// ExitDone means that the run is done, or that there was nothing to do.
	ExitDone = 0
	// ExitFailed means that the run failed. Most causes need a correction first.
	ExitFailed = 1
	// ExitUsage means that the command line is wrong.
	ExitUsage = 2
	// ExitRetry means that the run failed but may succeed later.
	ExitRetry = 3
	// ExitPerson means that a person has to intervene.
	ExitPerson = 4
	// ExitDrift means that a drift check has found drift. Only --fail-on-drift asks for it.
	ExitDrift = 5
)

// FailingOnDrift returns [ExitDrift] in the place of [ExitDone] if the run has found drift, and otherwise code.
func (r *Result) FailingOnDrift(code int) int {
	if code == ExitDone && r != nil && r.Drift != nil && r.Drift.Detected {
		return ExitDrift
	}
	return code
}

// ExitCode returns the exit code for the result, one of the Exit constants. If the state was not
// saved to its backend, that outweighs everything else. A partial result without an error comes
// from a runner that was killed: the code is [ExitRetry]. For a nil result it is [ExitFailed].
func (r *Result) ExitCode() int {
	switch {
	case r == nil:
		return ExitFailed
	case r.StateAstray():
		return ExitPerson
	case r.Error != nil:
		return r.Error.exitCode()
	case r.Partial:
		return ExitRetry
	}
	return ExitDone
}

// Succeeded reports whether the run has finished and nothing failed. It is false for every partial
// result.
func (r *Result) Succeeded() bool { return r.ExitCode() == ExitDone }

// Declined reports whether the run asked for an approval and did not get it. r may be nil.
func (r *Result) Declined() bool {
	return r != nil && r.Error != nil && r.Error.Reason == ReasonDeclined
}

// StateAstray reports whether the state is anywhere but in its backend.
func (r *Result) StateAstray() bool {
	if r.State == nil {
		// The runner died between the failed write and the rescue.
		return r.Error != nil && r.Error.Reason == ReasonStateWrite
	}
	return r.State.Saved != SavedNormally && r.State.Saved != SavedPushed
}

func (e *Error) exitCode() int {
	switch e.Kind {
	case KindBlocked, KindPlanChanged:
		return ExitPerson
	case KindInterrupted:
		return ExitRetry
	}
	switch e.Reason {
	case ReasonUsage:
		return ExitUsage
	case ReasonStateDamaged, ReasonStateTooLarge, ReasonRecovery, ReasonDeclined, ReasonCopy, ReasonWrongPlace:
		return ExitPerson
	case ReasonLocked, ReasonRegistry, ReasonBackend, ReasonDeadline:
		return ExitRetry
	case ReasonStateWrite:
		// The state is in its backend after all, or ExitCode would not have called this.
		return ExitRetry
	}
	return ExitFailed
}
