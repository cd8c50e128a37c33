package backend

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/captf/captf-runner/internal/options/setting"
	"github.com/captf/captf-runner/runner/internal/preparing/pod"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// Settings describes where the state is kept, according to --backend-config and the root.
type Settings struct {
	Kind   string            // kubernetes, http, ...; empty until it is known
	Args   []string          // what init gets as -backend-config
	Env    map[string]string // credentials that go into a child's environment
	Values map[string]string // all settings, after Declare also the constants of the root's block
	// Incomplete is true if the block has more settings, which only the runtime can evaluate.
	Incomplete bool

	order     []string          // the keys of --backend-config in the order given
	namespace string            // of this pod
	workspace string            // empty for default
	inherited map[string]string // settings from the environment, which count least
}

// Parse reads --backend, which may be empty, and --backend-config. getenv is that of the runner.
func Parse(kind string, config []string, getenv func(string) string) (*Settings, error) {
	s := &Settings{Env: map[string]string{}, Values: map[string]string{}, namespace: podNamespace(getenv)}
	for _, pair := range config {
		key, value, ok := strings.Cut(pair, "=")
		if key = strings.TrimSpace(key); !ok || key == "" {
			// The text may be a password, so it is not in the error.
			return s, failure.Usagef("--backend-config: one of %d settings is not of the form key=value", len(config))
		}
		if _, twice := s.Values[key]; twice {
			return s, failure.Usagef("--backend-config: %s is given twice", key)
		}
		s.Values[key], s.order = value, append(s.order, key)
	}
	s.expandHome(getenv("HOME"))
	if kind == "" && s.infer() == "kubernetes" { // the root cannot change this
		kind = "kubernetes"
	}
	if kind == "" {
		return s, nil
	}
	if key, owner := s.foreign(kind); key != "" {
		return s, failure.Usagef("--backend %s: %s is a setting of backend %q: change one of them", kind, key, owner)
	}
	return s, s.become(kind)
}

// become sets the type of the backend. Each setting then becomes an argument or, if it is a
// credential, an environment variable or a part of [Settings.File].
func (s *Settings) become(kind string) error {
	s.Kind = kind
	if kind == "kubernetes" && s.Values["namespace"] == "" && s.namespace != "" {
		// The backend itself would use the namespace "default".
		if _, empty := s.Values["namespace"]; !empty {
			s.order = append(s.order, "namespace")
		}
		s.Values["namespace"] = s.namespace
	}
	for _, key := range s.order {
		value := s.Values[key]
		name := setting.Credentials[kind][key]
		if name == setting.InFile {
			continue
		}
		if name != "" {
			s.Env[name] = value
			continue
		}
		if err := setting.CheckPublic(kind, key, value); err != nil {
			return failure.Usagef("%w", err)
		}
		s.Args = append(s.Args, key+"="+value)
	}
	return nil
}

// owners maps settings to the backends that know them, for settings that reveal the type of the
// backend.
var owners = []struct {
	key   string
	kinds []string
}{
	{"secret_suffix", []string{"kubernetes"}},
	{"in_cluster_config", []string{"kubernetes"}},
	{"lock_address", []string{"http"}},
	{"address", []string{"http", "consul"}},
}

// infer returns the type of the backend according to its settings, for a root that declares none.
func (s *Settings) infer() string {
	for _, o := range owners {
		if _, given := s.Values[o.key]; given {
			return o.kinds[0]
		}
	}
	return ""
}

// foreign returns a setting that belongs to another type of backend than kind, if there is one.
func (s *Settings) foreign(kind string) (key, owner string) {
	for _, o := range owners {
		if _, given := s.Values[o.key]; given && !slices.Contains(o.kinds, kind) {
			return o.key, o.kinds[0]
		}
	}
	return "", ""
}

// Secrets returns the values that must not be printed.
func (s *Settings) Secrets() (values []string) {
	for key := range setting.Credentials[s.Kind] {
		values = append(values, s.Values[key])
	}
	return values
}

// Map returns a setting that is a map of strings, written in HCL.
func (s *Settings) Map(key string) (map[string]string, error) {
	expression, diags := hclsyntax.ParseExpression([]byte(cmp.Or(s.Values[key], "{}")), key, hcl.InitialPos)
	var value cty.Value
	if !diags.HasErrors() {
		value, diags = expression.Value(nil)
	}
	if diags.HasErrors() {
		return nil, failure.Usagef("--backend-config: %s is not a map of strings: %s", key, diags[0].Summary)
	}
	value, err := convert.Convert(value, cty.Map(cty.String))
	if err != nil || !value.IsWhollyKnown() || value.IsNull() {
		return nil, failure.Usagef("--backend-config: %s is not a map of strings", key)
	}
	all := map[string]string{}
	for name, element := range value.AsValueMap() {
		if element.IsNull() {
			return nil, failure.Usagef("--backend-config: %s: %s is null", key, name)
		}
		all[name] = element.AsString()
	}
	return all, nil
}

// expandHome replaces ~ in the paths of kubeconfig files, because the children have another home
// directory.
func (s *Settings) expandHome(home string) {
	expand := func(path string) string {
		if rest, ok := strings.CutPrefix(path, "~"); ok && home != "" && (rest == "" || rest[0] == '/') {
			return home + rest
		}
		return path
	}
	if path, given := s.Values["config_path"]; given {
		s.Values["config_path"] = expand(path)
	}
	var paths []string
	if json.Unmarshal([]byte(s.Values["config_paths"]), &paths) == nil {
		for i, path := range paths {
			paths[i] = expand(path)
		}
		all, _ := json.Marshal(paths) // cannot fail for strings
		s.Values["config_paths"] = string(all)
	}
}

// podNamespace returns the namespace of this pod, or "" outside of a pod.
func podNamespace(getenv func(string) string) string {
	return cmp.Or(getenv("KUBE_NAMESPACE"), pod.Self().Namespace())
}

// String names the state in messages. It is empty until the type of the backend is known.
func (s *Settings) String() string {
	switch s.Kind {
	case "":
		return ""
	case "kubernetes":
		return fmt.Sprintf("kubernetes backend, Secret %s/tfstate-default-%s", cmp.Or(s.Values["namespace"], "default"), s.Values["secret_suffix"])
	}
	return s.Kind + " backend"
}

// File returns a file for -backend-config, in JSON, with the credentials that are not in Env. It is nil if
// there are none.
func (s *Settings) File() []byte {
	given := map[string]string{}
	for _, key := range s.order {
		if setting.Credentials[s.Kind][key] == setting.InFile {
			given[key] = s.Values[key]
		}
	}
	if len(given) == 0 {
		return nil
	}
	text, _ := json.Marshal(given) // cannot fail for strings
	return text
}

// Withheld returns the variables that getenv lacks, and from which a provider would read the credentials
// of [Settings.File]. A provider that was meant to share them uses another identity.
func (s *Settings) Withheld(getenv func(string) string) (variables []string) {
	for _, key := range s.order {
		name := setting.ProviderVariables[s.Kind][key]
		if name != "" && getenv(name) == "" {
			variables = append(variables, name)
		}
	}
	return variables
}
