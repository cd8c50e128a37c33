package step

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/root"
	"github.com/captf/captf-runner/runner/runtime"
)

// failedConditions returns the resources whose precondition or postcondition has failed, without keys.
func (r *Runner) failedConditions(out *runtime.Output) (list []result.ErrorResource) {
	for _, d := range out.Errors {
		if d.Block == "" {
			continue
		}
		failed := result.ErrorResource{Address: r.moduleOf(d.File) + d.Block, Summary: d.Summary}
		if !slices.Contains(list, failed) { // each instance has an error of its own
			list = append(list, failed)
		}
	}
	return list
}

// moduleOf returns how the addresses in a file start, such as "module.a.". It is empty for the root, and
// if several calls share the file.
func (r *Runner) moduleOf(file string) string {
	if !filepath.IsAbs(file) {
		file = filepath.Join(r.Runtime.Dir, file)
	}
	tree, _ := root.Installed(r.Runtime.Dir, r.Getenv("TF_DATA_DIR")) // without it, the block is still worth naming
	var calls []string
	for call, dir := range tree {
		if call != "" && dir == filepath.Dir(file) {
			calls = append(calls, call)
		}
	}
	if len(calls) != 1 {
		return ""
	}
	return "module." + strings.ReplaceAll(calls[0], ".", ".module.") + "."
}
