package backend

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/setting"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/root"
)

// Split divides --backend-config into the settings for the object's Secrets, and the others.
func Split(config []string) (place, others []string) {
	for _, pair := range config {
		if key, _, _ := strings.Cut(pair, "="); slices.Contains(setting.Placing, strings.TrimSpace(key)) {
			place = append(place, pair)
		} else {
			others = append(others, pair)
		}
	}
	return place, others
}

// Overrides reports whether these settings replace a secret_suffix in the backend block of the root
// in dir.
func (s *Settings) Overrides(b *root.Backend, dir string) bool {
	given := s.Values["secret_suffix"]
	if b == nil || given == "" {
		return false
	}
	constants, others := b.Settings(dir)
	own := constants["secret_suffix"]
	return own != "" && own != given || slices.Contains(others, "secret_suffix")
}

// Inherit lets a root's own http backend take settings from the TF_HTTP_* in environ, as it does in a
// shell. It comes before [Settings.Declare].
func (s *Settings) Inherit(environ []string) {
	s.inherited = map[string]string{}
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		key, isSetting := strings.CutPrefix(name, "TF_HTTP_")
		_, given := s.Env[name]
		if s.Kind == "http" && isSetting && !given {
			s.Env[name] = value
			s.inherited[strings.ToLower(key)] = value
		}
	}
}

// Select chooses the workspace of --workspace, as `workspace select` would. variable is TF_WORKSPACE, which
// the runtime never gets. own says that the root keeps its own backend.
func (s *Settings) Select(workspace, variable string, own bool, dir *workdir.Dir) error {
	const standard = "default"
	switch {
	case own && workspace == "" && cmp.Or(variable, standard) != standard:
		return failure.Usagef("TF_WORKSPACE is %q, but the run would use the workspace default and could create everything again: name the workspace with --workspace", variable)
	case cmp.Or(workspace, standard) == standard:
		return nil
	case !own:
		return failure.Usagef("--workspace is for a root that keeps its own backend: a state in Secrets has no workspaces, so launch the root under another name")
	case url.PathEscape(workspace) != workspace: // the rule of the runtimes
		return failure.Usagef("--workspace %q is not the name of a workspace", workspace)
	}
	s.workspace = workspace
	if err := errors.Join(os.MkdirAll(dir.Data(), 0o700), os.WriteFile(dir.Selected(), []byte(workspace), 0o600)); err != nil {
		return failure.Workdir(err)
	}
	return nil
}
