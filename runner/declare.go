package runner

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/runner/root"
)

func backendType(m *root.Module) string {
	switch {
	case m.Cloud != nil:
		return "cloud"
	case m.Backend != nil:
		return m.Backend.Type
	}
	return ""
}

// declareBackend makes sure that the root keeps its state where --backend (kind, may be empty) or
// its own backend block says. A root without a backend block would keep its state in the pod and
// lose it. It gets a block of this kind or, if kind is empty, of the one that the settings
// indicate; the note says so.
func declareBackend(module *root.Module, dir, kind string, settings *backend) (declared, note string, err error) {
	if module.Cloud != nil {
		return "", "", usagef("root: %s declares a cloud block, which keeps the state elsewhere: remove it", module.Cloud.File)
	}
	if b := module.Backend; b != nil {
		if kind != "" && b.Type != kind {
			return "", "", wrongBackend(b.File, b.Type, kind)
		}
		return b.Type, "", settings.check(b.Type, b.File)
	}
	kind = cmp.Or(kind, settings.infer())
	switch {
	case len(module.Broken) > 0:
		return kind, "", nil // the runtime explains better what is wrong with the file
	case kind == "":
		return "", "", usagef("root declares no backend and --backend-config names none: the state would be lost with the pod; give --backend and --backend-config, or --local")
	}
	if err := os.WriteFile(filepath.Join(dir, root.OverrideName), root.Override(kind), 0o600); err != nil {
		return "", "", fmt.Errorf("root: %w", err)
	}
	return kind, fmt.Sprintf("the root declares no backend: added %s, which declares backend %q", root.OverrideName, kind), nil
}

// checkOutlives returns an error if the backend would not keep the state at all, or only in the
// working directory, which the next run empties.
func (r *run) checkOutlives(kind string) error {
	path := r.backend.settings["path"]
	if b := r.inputs.module.Backend; b != nil && path == "" {
		path = b.Path
	}
	inside := !filepath.IsAbs(path) || strings.HasPrefix(filepath.Clean(path), r.work.dir+string(filepath.Separator))
	if kind == "inmem" || kind == "local" && inside {
		return usagef("root: backend %q would keep the state only for this run, and the next one would "+
			"create everything again: use another backend, or --local; "+
			"backend \"local\" needs an absolute path outside of --workdir", kind)
	}
	return nil
}
