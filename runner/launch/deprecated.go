package launch

// Decide returns what a pass has to do. It is a pure function.
//
// Deprecated: It is a part of [Launcher.Pass], which returns its result in the [Report].
func Decide(o Observed) Decision { return decide(o) }

// Conclude returns the outcome of a finished Job.
//
// Deprecated: Use [Run.Outcome], which a pass fills in.
func Conclude(e Evidence) Outcome { return conclude(e) }
