package step

import (
	"slices"

	"github.com/hashicorp/go-version"

	"github.com/captf/captf-runner/runner/runtime"
)

// The newest minor versions that `make full` tests.
var (
	newestTerraform = []int{1, 15}
	newestTofu      = []int{1, 12}
)

// noteVersion records the version that a command has printed, if any.
func (r *Runner) noteVersion(out *runtime.Output) {
	if out.Version == "" {
		return
	}
	r.Report.Version(out.Version)
	r.versioned = true
	if !r.saidUntested && isUntested(out.Tofu, out.Version) {
		r.saidUntested = true
		r.Console.Info("this runtime is newer than any that the runner was tested with, and a recovery reads formats that may have changed", "version", out.Version)
	}
}

func isUntested(tofu bool, release string) bool {
	newest := newestTerraform
	if tofu {
		newest = newestTofu
	}
	v, err := version.NewVersion(release)
	return err == nil && slices.Compare(v.Segments()[:2], newest) > 0
}

// invokesWithinChanges reports whether a runtime is Terraform 1.16 or later. Those versions run an action as a part of
// its resource's change, and treat an action that a SIGINT has ended as a success.
func invokesWithinChanges(out *runtime.Output) bool {
	v, err := version.NewVersion(out.Version)
	return err == nil && !out.Tofu && slices.Compare(v.Segments()[:2], []int{1, 16}) >= 0
}
