package harness

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/tools"
)

// Stub replaces the runtime with a shell script. In the script, $REAL is the runtime that it
// replaces: most stubs fake one command, and leave the others to the real runtime.
func (f *Fixture) Stub(t *testing.T, script string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "runtime")
	text := "#!/bin/sh\nREAL='" + f.Runtime.Path + "'\n" + script
	// A process that another test forks while the file is open for writing would keep it busy.
	syscall.ForkLock.RLock()
	err := os.WriteFile(path, []byte(text), 0o700)
	syscall.ForkLock.RUnlock()
	if err != nil {
		t.Fatal(err)
	}
	f.Runtime.Path = path
}

// Recorder is a stub that records how it is called, and then runs the real runtime.
type Recorder struct{ dir string }

func (f *Fixture) Record(t *testing.T) *Recorder {
	t.Helper()
	r := &Recorder{dir: t.TempDir()}
	f.Stub(t, `calls='`+r.dir+`'
cat /proc/$$/environ >"$calls/$$.env"
printf '%s\0' "$@" >"$calls/$$.argv"
exec "$REAL" "$@"
`)
	return r
}

// Call is one process of the runtime, as it was started.
type Call struct {
	Args []string
	Env  map[string]string
	at   time.Time
}

// Step returns what the process was started for, such as "init".
func (c Call) Step() string { return c.Args[0] }

// Value returns the value of an argument -name=value.
func (c Call) Value(name string) string {
	for _, arg := range c.Args {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			return value
		}
	}
	return ""
}

// Calls returns the calls that were recorded since Calls was last called, oldest first.
func (r *Recorder) Calls(t *testing.T) []Call {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(r.dir, "*.argv"))
	if err != nil {
		t.Fatal(err)
	}
	var calls []Call
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		c := Call{Args: fields(t, file), Env: map[string]string{}, at: info.ModTime()}
		environ := strings.TrimSuffix(file, ".argv") + ".env"
		for _, pair := range fields(t, environ) {
			name, value, _ := strings.Cut(pair, "=")
			c.Env[name] = value
		}
		calls = append(calls, c)
		Remove(t, file)
		Remove(t, environ)
	}
	slices.SortFunc(calls, func(a, b Call) int { return cmp.Or(a.at.Compare(b.at), strings.Compare(a.Step(), b.Step())) })
	return calls
}

// fields reads a file of strings that each end in a zero byte.
func fields(t *testing.T, file string) []string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(data), "\x00"), "\x00")
}

// Steps returns the commands of the calls in order, separated by spaces. It omits `version`, which the runner only runs
// to report the version in its result.
func Steps(calls []Call) string {
	var names []string
	for _, c := range calls {
		if c.Step() != "version" {
			names = append(names, c.Step())
		}
	}
	return strings.Join(names, " ")
}

// Find returns the call of a step.
func Find(t *testing.T, calls []Call, step string) Call {
	t.Helper()
	i := slices.IndexFunc(calls, func(c Call) bool { return c.Step() == step })
	if i < 0 {
		t.Fatalf("%s was not called; calls: %s", step, Steps(calls))
	}
	return calls[i]
}

func (f *Fixture) local() bool {
	s, ok := f.Backend.(*Served)
	return ok && len(s.args) > 0
}

// UnlockSteps joins the names of the Terraform commands that a test expects. It omits force-unlock if the backend is a
// state server, because the runner then releases the lock by a request of its own.
func (f *Fixture) UnlockSteps(names ...string) string {
	if _, ok := f.Backend.(Asked); ok || f.local() || f.OnServer() {
		names = slices.DeleteFunc(names, func(name string) bool { return name == "force-unlock" })
	}
	return strings.Join(names, " ")
}

// Harmless is the script of a stub runtime that does nothing except record its arguments and print a version.
const Harmless = `echo "$*" >>"$(dirname "$0")/calls"
case "$1" in version) echo '{"terraform_version":"1.5.7"}' ;; esac
`

// NewHarmless returns a valid fixture with the [Harmless] runtime and no backend, which a test case can then break in
// one way.
func NewHarmless(t *testing.T) *Fixture {
	f := New(t, tools.Runtime{}, nil)
	f.Stub(t, Harmless)
	return f
}

// Started returns the commands that the harmless runtime was called with.
func (f *Fixture) Started(t *testing.T) string {
	calls, err := os.ReadFile(filepath.Join(filepath.Dir(f.Runtime.Path), "calls"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return string(calls)
}

// MoreFlags returns the flags of an ordinary run, whose backend is never reached, plus these flags. DIR
// stands for the fixture's directory.
func MoreFlags(flags ...string) func(*Fixture) []string {
	return OnlyFlags(append([]string{"--backend-config", "address=http://127.0.0.1:9/state"}, flags...)...)
}

// OnlyFlags returns these flags, without those of an ordinary run.
func OnlyFlags(flags ...string) func(*Fixture) []string {
	return func(f *Fixture) []string {
		replaced := make([]string, len(flags))
		for i, flag := range flags {
			replaced[i] = strings.ReplaceAll(flag, "DIR", f.Dir)
		}
		return replaced
	}
}

// Played returns a fixture whose runtime is a script, for behaviour that a real runtime cannot be made to show.
// commands has the branches of a shell case statement on the runtime's command. All other commands succeed.
func Played(t *testing.T, commands string) *Fixture {
	t.Helper()
	return PlayedOn(t, NewHTTP, commands)
}

func PlayedOn(t *testing.T, newBackend func(*testing.T, *Fixture) Backend, commands string) *Fixture {
	t.Helper()
	f := New(t, tools.Runtimes(t)[0], newBackend)
	f.Stub(t, `case $1 in
`+commands+`
version) echo '{"terraform_version": "1.12.6"}' ;;
show) echo '`+shownCreate+`' ;;
esac
`)
	return f
}

// shownCreate is a plan that creates one file.
const shownCreate = `{"format_version":"1.2","terraform_version":"1.12.6","resource_changes":[{"address":"probe_file.a","mode":"managed",` +
	`"type":"probe_file","name":"a","provider_name":"example.test/captf/probe","change":{"actions":["create"],"before":null,"after":{},"after_unknown":{}}}]}`

// Refused returns shell commands for a stub runtime that fail as OpenTofu does when somebody else holds the lock.
func Refused() string {
	detail, _ := json.Marshal(`Error message: the state is already locked by another tofu client
Lock Info:
  ID:        ` + OtherID + `
  Path:      
  Operation: OperationTypeApply
  Who:       ` + Other + `
  Version:   1.12.6
  Created:   2026-01-02 03:04:05.678 +0000 UTC
  Info:      

OpenTofu acquires a state lock to protect the state.`)
	return `cat <<'END'
{"@level":"error","@message":"Error: Error acquiring the state lock","type":"diagnostic","diagnostic":{"severity":"error","summary":"Error acquiring the state lock","detail":` + string(detail) + `}}
END
exit 1`
}
