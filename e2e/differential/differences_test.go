//go:build matrix

package differential

import (
	"regexp"
	"slices"

	"github.com/captf/captf-runner/internal/test/tools"
)

// difference is one between the runner and the bare runtime. The test fails if it does not occur.
type difference struct {
	tests string // a pattern for the start of "MODULE/RELEASE"
	facts string // a pattern for the start of "STAGE: FACT"
	why   string
}

var intended = []difference{
	{`environment/`, `\w+: output\.(home|cwd)\.value`, "the runtime works, and has its HOME, in --workdir"},
	{`module-path/`, `\w+: .*\.source$`, "path.module of a module with an absolute source is an absolute path in --workdir"},
	{`scratch-file/`, `(replan|drift): verdict\.(Planned|Drifted)|drift: managed\.local_file`, "a file written into the root ends with the Job"},
}

func expectedDifferences(m module, release tools.Release) []difference {
	return slices.DeleteFunc(slices.Clone(intended), func(d difference) bool {
		return !regexp.MustCompile("^(" + d.tests + ")").MatchString(m.name + "/" + release.String())
	})
}
