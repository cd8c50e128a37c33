// Package launch starts the Jobs that run operations, follows them and records their outcomes. Only
// one Job runs for an object at a time, and each result is booked exactly once: recorded on the Job
// and acted upon.
//
// A controller calls [Launcher.Reconcile], whose [Schedule] chooses the operation. One that chooses
// for itself implements [Object] and calls [Launcher.Pass].
//
// A pass reads what the API server knows ([Observed]), makes one decision with a pure
// function ([Decide]), carries it out, and returns a [Report] that says when the next pass is due.
// No result depends on its memory: if a controller is killed between any two requests and started again,
// or if two controllers work on the same object, no second Job is created and no result is lost.
//
// A controller of many objects calls [Launcher.Watch] first, which spares passes their lists.
//
// [NewJob] only builds a Job and needs no API server. docs/controller.md is the guide.
package launch
