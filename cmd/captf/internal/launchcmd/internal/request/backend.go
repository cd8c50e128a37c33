package request

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/backendconfig"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/options/setting"
	"github.com/captf/captf-runner/internal/state/barestate"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
)

// backendSettings returns the KEY=VALUE pairs of --backend-config. As with terraform init, the last value of a key
// counts. block is the root module's backend block, or nil unless -f names a folder with a backend of its own.
func (o *Options) backendSettings(block *root.Backend) (pairs []string, err error) {
	settings, err := backendconfig.Read(o.backendConfig)
	if err != nil {
		return nil, unread("--backend-config", err)
	}
	if len(settings) > 0 {
		pairs = []string{} // not nil, so that even a list of only nulls replaces the last apply's settings
	}
	settings = backendconfig.Effective(settings)
	slices.SortFunc(settings, func(a, b backendconfig.Setting) int { return cmp.Compare(a.Key, b.Key) })
	for _, s := range settings {
		switch {
		case s.IsNull() && o.maySet(block, s.Key):
			return nil, cmdline.Usagef("--backend-config: %s is null, and a Job's flags cannot unset what the backend block may have: leave it out of both", s.Key)
		case s.IsNull():
			continue
		case setting.Exposes(s.Key, s.Value):
			return nil, cmdline.Usagef("--backend-config: %s has a credential, which everybody who may read the Job would see: "+
				"put it into %s in a Secret, and name that with --env-from-secret", s.Key, runflag.BackendConfig.Env())
		case slices.Contains(setting.Placing, s.Key):
			return nil, cmdline.Usagef("--backend-config: %s is taken for the stack's Secrets: set it in the backend block", s.Key)
		}
		pairs = append(pairs, s.String())
	}
	return pairs, nil
}

// overridden joins two lists of KEY=VALUE pairs. For a key that both have, the later one counts.
func overridden(earlier, later []string) []string {
	isSetLater := func(pair string) bool {
		key, _, _ := strings.Cut(pair, "=")
		return slices.ContainsFunc(later, func(other string) bool { return strings.HasPrefix(other, key+"=") })
	}
	return append(slices.DeleteFunc(slices.Clone(earlier), isSetLater), later...)
}

func (o *Options) maySet(block *root.Backend, key string) bool {
	if block == nil {
		return true
	}
	constants, computed := block.Settings(o.dir)
	return constants[key] != "" || slices.Contains(computed, key)
}

// checkShell refuses a launch whose Job would use another state than Terraform would use in the user's shell, because
// the workspace or the backend settings differ. The inputs must already have the defaults from the last apply.
func (e Env) checkShell(ctx context.Context, secrets typedv1.SecretInterface, o *Options, in inputs) error {
	variable := os.Getenv("TF_WORKSPACE")
	selected := variable
	where := "TF_WORKSPACE selects"
	if variable == "" && o.dir != "" {
		selected = barestate.Selected(o.dir)
		where = "-f " + o.dir + " has selected"
	}
	used := cmp.Or(in.Workspace, "default")
	switch {
	case o.workspace != "" || selected == "" || selected == used:
	case in.OwnBackend:
		return cmdline.Usagef("%s the workspace %q, but the Job would run in the workspace %s: name the one that you mean with --workspace", where, selected, used)
	case variable != "":
		e.Say("warning: TF_WORKSPACE is not used: the stack's name chooses the state, and terraform.workspace is default")
	default:
		return cmdline.Usagef("%s the workspace %q, but a Job runs in the workspace default: "+
			"its state and terraform.workspace would differ; select default if that is what you mean", where, selected)
	}
	if in.backend == nil {
		return nil
	}
	return checkInit(o.dir, in.backend, func() []string { return slices.Concat(settingsIn(ctx, secrets, in.EnvFrom), in.BackendConfig) })
}

// takeSelected notes the shell's TF_WORKSPACE for the record of an apply. With the state in Secrets that variable has no
// effect, so it refuses an unreviewed apply whose author seems to rely on it. last may be nil.
func (in *inputs) takeSelected(last *launch.Record, d launch.Desired) error {
	now := os.Getenv("TF_WORKSPACE")
	before := cmp.Or(last, &launch.Record{}).Selected
	in.Selected = cmp.Or(now, before)
	switch {
	case now == "" || in.OwnBackend || !isUnreviewedApply(d):
	case before != "" && before != now:
		return cmdline.Usagef("TF_WORKSPACE is %q, and was %q in an earlier apply, but only the stack's name chooses the state: "+
			"give each workspace a stack of its own, or "+planFirst, now, before)
	case now != "default" && in.Workspace == "" && in.folder != nil && in.folder.packed.UsesWorkspace:
		return cmdline.Usagef("TF_WORKSPACE is %q, but terraform.workspace is default in the Job: "+
			"replace it by a variable, or give --workspace default if that is what you mean", now)
	}
	return nil
}

// checkInit refuses a folder that terraform init has set up with other backend settings than the Job would get, because
// the Job might then use another state. The function given must return the settings that the Job gets from outside the
// backend block, as KEY=VALUE.
func checkInit(dir string, block *root.Backend, given func() []string) error {
	data := filepath.Join(dir, ".terraform")
	text, _ := os.ReadFile(filepath.Join(data, barestate.File))
	var recorded struct {
		Backend struct{ Config map[string]json.RawMessage }
	}
	if json.Unmarshal(text, &recorded) != nil {
		return nil
	}
	settings, computed := block.Settings(dir)
	for _, pair := range given() {
		key, value, _ := strings.Cut(pair, "=")
		settings[strings.TrimSpace(key)] = value
	}
	for _, key := range slices.Sorted(maps.Keys(recorded.Backend.Config)) {
		var used string
		if json.Unmarshal(recorded.Backend.Config[key], &used) != nil || used == "" || slices.Contains(computed, key) || setting.Exposes(key, used) {
			continue
		}
		_, set := settings[key]
		if settings[key] != used && (set || setting.Locates(key)) {
			return cmdline.Usagef("-f %s was initialised with another %s than the Job would get, so the Job may use another state: "+
				"add %s, or remove %s if the Job's settings are right", dir, key, shell.Join("--backend-config", key+"="+used), data)
		}
	}
	return nil
}

// settingsIn returns the backend settings, as KEY=VALUE, that a Job gets through the Secrets of --env-from-secret. It
// skips a Secret that cannot be read.
func settingsIn(ctx context.Context, secrets typedv1.SecretInterface, sources []corev1.EnvFromSource) (pairs []string) {
	for _, source := range sources {
		if source.SecretRef == nil {
			continue
		}
		secret, err := secrets.Get(ctx, source.SecretRef.Name, metav1.GetOptions{})
		if err != nil {
			continue
		}
		text := secret.Data[runflag.BackendConfig.Env()]
		var list []string
		if json.Unmarshal(text, &list) != nil {
			list = strings.FieldsFunc(string(text), func(r rune) bool { return r == '\r' || r == '\n' })
		}
		pairs = append(pairs, list...)
	}
	return pairs
}
