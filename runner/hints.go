package runner

import (
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

var jobHints = failure.Hints{
	Module:     "name your root module with --root; for a rendered root, put the module into the image, or name it with --module",
	Runtime:    "put tofu or terraform into the image, or name it with --bin",
	Init:       "correct the module or its inputs, or the settings of --backend-config",
	Unread:     "copy it out of this pod and restore it, or run again in the same working directory",
	DeadHolder: failure.ForceUnlock,
	DiskFull:   failure.OtherWorkdir,
	LeftLock:   func(id string) string { return "give the next run --force-unlock " + id },
	Whereabouts: func(saved result.Saved, where string) string {
		if saved == result.SavedLost {
			return where + ", which is deleted with this pod: copy it out and restore it, or run again in the same working directory"
		}
		return where + ": restore it"
	},
}

// hintsFor returns the advice for a run. besideState says that it is in a pod, in the namespace of the state's Secrets.
func hintsFor(o Options, besideState bool) failure.Hints {
	hints := jobHints
	switch {
	case jobmark.IsLaunched(o.JobName): // whoever has launched a Job cannot give flags to its runner
		hints.DeadHolder = "release it with captf lock release"
		hints.DiskFull = "give the pod more ephemeral storage"
		hints.LeftLock = func(string) string { return "the next launch releases it" }
	case o.UnlockStale:
		hints.LeftLock = func(string) string { return "the next run releases it once this pod has ended" }
	case besideState && o.Dialect != result.CAPTF:
		hints.DeadHolder += " (and add --unlock-stale for the next time)"
	}
	return hints
}
