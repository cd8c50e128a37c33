package input

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/subpath"
)

// envGitTrace names the file into which each git process appends its events, as lines of JSON.
const envGitTrace = "GIT_TRACE2_EVENT"

// gitProcess is what the trace says of one process.
type gitProcess struct {
	args                  []string
	hasRepository, failed bool
}

// unanswered returns the commands in a trace, such as describe, that have failed without finding a repository. It goes
// by the events and not by git's message, which depends on the language. workdir is the run's working directory.
func unanswered(trace []byte, workdir string) (commands []string) {
	processes := map[string]*gitProcess{}
	for line := range bytes.Lines(trace) {
		var e struct {
			Event, SID string
			Argv       []string
			Code       int
		}
		if json.Unmarshal(line, &e) != nil || strings.Contains(e.SID, "/") { // git has started that process itself
			continue
		}
		switch p := processes[e.SID]; {
		case e.Event == "start" && len(e.Argv) > 0:
			processes[e.SID] = &gitProcess{args: e.Argv[1:]}
		case p == nil:
		case e.Event == "def_repo":
			p.hasRepository = true
		case e.Event == "atexit":
			p.failed = e.Code != 0
		}
	}
	for _, p := range processes {
		if command := questionIn(p.args, workdir); p.failed && !p.hasRepository && command != "" {
			commands = append(commands, command)
		}
	}
	slices.Sort(commands)
	return slices.Compact(commands)
}

// standalone has the commands of git that need no repository, and so fail for other reasons.
var standalone = []string{"check-ref-format", "clone", "credential", "hash-object", "help", "init", "ls-remote", "merge-file", "version"}

// questionIn returns the command in git's arguments, or "" if that is not about the repository around the run's files.
func questionIn(args []string, workdir string) string {
	for ; len(args) > 0 && strings.HasPrefix(args[0], "-"); args = args[1:] {
		if strings.HasPrefix(args[0], "--git-dir") {
			return ""
		}
		if (args[0] == "-C" || args[0] == "-c") && len(args) > 1 {
			if args[0] == "-C" && filepath.IsAbs(args[1]) && !subpath.Contains(workdir, args[1]) {
				return ""
			}
			args = args[1:]
		}
	}
	isLocal := func(arg string) bool { return strings.Contains(arg, "remote.") || strings.Contains(arg, "branch.") }
	switch {
	case len(args) == 0, slices.Contains(standalone, args[0]), slices.Contains(args, "--no-index"):
		return ""
	case args[0] == "config" && !slices.ContainsFunc(args, isLocal): // a setting such as user.name is not the repository's
		return ""
	}
	return args[0]
}
