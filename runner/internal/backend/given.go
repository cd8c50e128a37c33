package backend

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/backendconfig"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// ReadGiven parses the arguments of --backend-config, and returns each key once. A key may not be given twice as
// KEY=VALUE. If a file has it too, the last value counts, as for init. The argument home is the runner's home
// directory, for expanding ~.
func ReadGiven(args []string, home string) ([]backendconfig.Setting, error) {
	all, err := backendconfig.Read(args)
	if err != nil {
		return nil, failure.Usagef("--backend-config: %w", err)
	}
	paired := map[string]bool{}
	for i, g := range all {
		if !g.FromFile && paired[g.Key] {
			return nil, failure.Usagef("--backend-config: %s is given twice", g.Key)
		}
		paired[g.Key] = paired[g.Key] || !g.FromFile
		all[i].Value = expandHome(g.Key, g.Value, home)
	}
	return backendconfig.Effective(all), nil
}

// expandHome replaces a leading ~ with home in the settings that name kubeconfig files. The runtime cannot do that
// itself, because it gets another home directory.
func expandHome(key, value, home string) string {
	expand := func(path string) string {
		if rest, ok := strings.CutPrefix(path, "~"); ok && home != "" && (rest == "" || rest[0] == '/') {
			return home + rest
		}
		return path
	}
	if key == "config_path" {
		return expand(value)
	}
	var paths []string
	if key != "config_paths" || json.Unmarshal([]byte(value), &paths) != nil {
		return value
	}
	for i, path := range paths {
		paths[i] = expand(path)
	}
	all, _ := json.Marshal(paths) // cannot fail for strings
	return string(all)
}

func indexOf(given []backendconfig.Setting, key string) int {
	return slices.IndexFunc(given, func(g backendconfig.Setting) bool { return g.Key == key })
}

// valueOf returns "" for a setting that is not given.
func valueOf(given []backendconfig.Setting, key string) string {
	if i := indexOf(given, key); i >= 0 {
		return given[i].Value
	}
	return ""
}
