package runner

import (
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// checkOverlap refuses a source that the run would delete when it empties its working directory, or copy into itself.
func (o Options) checkOverlap() error {
	root := o.Root
	if archive, _, packed := runflag.CutArchive(root); packed {
		root = archive
	}
	work := workdir.At(o.Workdir)
	for _, source := range []struct {
		flag, path  string
		copiedWhole bool
	}{
		{"--root", root, true},
		{"--module", o.Module, o.Local && o.Config == ""},
		{"--config", o.Config, false},
	} {
		switch {
		case source.path == "" || gitsource.Is(source.path):
		case source.copiedWhole && work.Is(source.path):
			return failure.Usagef("%s %s is the working directory, so the run would copy it into itself: name an empty folder with --workdir", source.flag, source.path)
		case work.InTree(source.path):
			return failure.Usagef("%s %s is in %s, which every run empties: name an empty folder with --workdir", source.flag, source.path, work.Tree())
		}
	}
	return nil
}
