package runner

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// absolute makes the paths that the steps use absolute, because they run in another directory.
func (o Options) absolute() (Options, error) {
	paths := []*string{&o.Module, &o.Config, &o.Providers, &o.ProviderCache, &o.Workdir, &o.PlanKeyFile, &o.RescueDir, &o.DebugLog, &o.PlanJSON, &o.OutputsFile}
	o.Bin = slices.Clone(o.Bin)
	if len(o.Bin) > 0 && strings.ContainsRune(o.Bin[0], filepath.Separator) { // otherwise it is a name on PATH
		paths = append(paths, &o.Bin[0])
	}
	for _, path := range paths {
		if *path == "" {
			continue
		}
		var err error
		*path, err = filepath.Abs(*path)
		if err != nil {
			return o, err
		}
	}
	return o, nil
}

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

// checkPolicy refuses a policy that cannot be started. A relative path could lead to a file of the root.
func (o Options) checkPolicy() error {
	program := o.policy()
	if program == "" {
		return nil
	}
	if !filepath.IsAbs(program) {
		return failure.Usagef("--policy %s is not an absolute path: name the program as it is in this container", program)
	}
	if _, err := exec.LookPath(program); err != nil {
		return failure.Usagef("--policy: %w: put the program into the image, or mount it as an executable file", err)
	}
	return nil
}

// checkOutputs checks that the rescue directory is writable. It creates the debug log so that only
// its owner can read it, because it may contain credentials; if the runtime could not open the file,
// it would log to the output of the step.
func (o Options) checkOutputs() error {
	if o.RescueDir != "" {
		if err := workdir.CheckWritable(o.RescueDir, ".captf-runner-*"); err != nil {
			return failure.Usagef("--rescue-dir: %w: name a writable directory that outlives the pod", err)
		}
	}
	if o.DebugLog == "" || o.DryRun {
		return nil
	}
	file, err := os.OpenFile(o.DebugLog, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return failure.Usagef("--debug-log: %w: name a writable file", err)
	}
	return file.Close()
}
