package runner

import (
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/passenv"
	"github.com/captf/captf-runner/runner/root"
	"github.com/captf/captf-runner/runner/runtime"
)

// environ returns the environment of the children.
func (r *run) environ() runtime.Environ {
	set := r.work.environment(r.host.Environ, r.opts.DebugLog)
	passed := passenv.Select(r.host.Environ, r.opts.PassEnv)
	maps.Copy(set, passed)
	maps.Copy(set, r.backend.env)
	env := runtime.NewEnviron(r.host.Environ, set)
	env.Dropped = slices.DeleteFunc(env.Dropped, func(name string) bool {
		_, ok := passed[name]
		return ok
	})
	return env
}

// warnDropped logs the variables that the children do not get, and one by one those that were
// probably meant for them.
func warnDropped(log *slog.Logger, dropped []string, module *root.Module) {
	if len(dropped) > 0 {
		log.Warn("dropped environment variables that would change the run", "names", dropped)
	}
	for _, name := range dropped {
		if loss := lostWith(name, module); loss != "" {
			log.Warn(name + " is dropped, so " + loss + ": --pass-env " + name + " passes it")
		}
	}
}

// lostWith says what a run lacks without a variable, or "" if nobody is likely to miss it.
func lostWith(name string, module *root.Module) string {
	variable, isVariable := strings.CutPrefix(name, "TF_VAR_")
	switch _, declared := module.Variables[variable]; {
	case name == "TF_ENCRYPTION":
		return "the state is not encrypted as it says"
	case strings.HasPrefix(name, "TF_TOKEN_"):
		return "init does not log in with it"
	case isVariable && declared:
		return "the root's variable does not get its value"
	}
	return ""
}

// environment returns the variables that the runner sets for every child.
func (w workspace) environment(inherited []string, debugLog string) map[string]string {
	set := map[string]string{
		"HOME":               w.dir,
		"TF_DATA_DIR":        w.dataDir(),
		"TF_CLI_CONFIG_FILE": w.cliConfig(),
		"TF_IN_AUTOMATION":   "1",
		"CHECKPOINT_DISABLE": "1",
	}
	if !hasTMPDIR(inherited) {
		set["TMPDIR"] = w.tmp()
	}
	if debugLog != "" {
		set["TF_LOG"], set["TF_LOG_PATH"] = "DEBUG", debugLog
	}
	return set
}

// maxTMPDIR is the maximum length in bytes of the directory in which a provider creates its socket.
// The path of a socket may have 107 bytes, which include "/plugin" and a random number of ten
// digits. With a longer directory no provider starts.
const maxTMPDIR = 90

// tmp returns the directory for temporary files of the children. It is in the working directory,
// unless that path is too long.
func (w workspace) tmp() string {
	if dir := filepath.Join(w.dir, "tmp"); len(dir) <= maxTMPDIR {
		return dir
	}
	return "/tmp"
}

// hasTMPDIR reports whether the container's TMPDIR is a directory.
func hasTMPDIR(environ []string) bool {
	info, err := os.Stat(getenv(environ, "TMPDIR"))
	return err == nil && info.IsDir()
}

// getenv returns the value of a variable, or "" if it is not set.
func getenv(environ []string, name string) string {
	for _, pair := range environ {
		if key, value, _ := strings.Cut(pair, "="); key == name {
			return value
		}
	}
	return ""
}

// foreign returns environ without the variables of the runner itself. Their secrets are known by
// the flag, and other values, such as the path in CAPTF_PLAN_KEY_FILE, only look secret. It also
// leaves out the values of the root's variables, which are judged as those in a file are.
func foreign(environ []string) []string {
	return slices.DeleteFunc(slices.Clone(environ), func(pair string) bool {
		return strings.HasPrefix(pair, "CAPTF_") || strings.HasPrefix(pair, "TF_VAR_")
	})
}
