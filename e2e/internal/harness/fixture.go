package harness

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// Fixture is the setup of one test: a root module, a runtime and a backend, on which the test starts runs.
type Fixture struct {
	Dir     string // the directory in which the runner is started
	Config  string // the root module's directory
	Files   string // the directory in which the module's resources create their files
	Runtime tools.Runtime
	Backend Backend
	Binary  string
	Mirror  string
	Env     []string // the runner's environment: PATH, and what a test adds
	Timeout time.Duration
}

// Env is added to the environment of every fixture. A TestMain may set it.
var Env []string

// NoCheckpoints is an environment setting that makes Terraform save its state only at the end, so that an injected
// fault can lose a state. The flag --checkpoint overrides it.
const NoCheckpoints = "CAPTF_CHECKPOINT=false"

// noSearchDelay is an environment setting that makes a recovery search for objects at once. No delay is needed, because
// the tests' providers and simulated clouds list a new object immediately.
const noSearchDelay = "CAPTF_SEARCH_DELAY=1ms"

func New(t *testing.T, runtime tools.Runtime, newBackend func(*testing.T, *Fixture) Backend) *Fixture {
	t.Helper()
	base := t.TempDir()
	f := &Fixture{
		Dir: base, Config: filepath.Join(base, "config"), Files: filepath.Join(base, "files"),
		Runtime: runtime, Binary: tools.Build(t, "./cmd/captf-runner"), Mirror: tools.Mirror(t),
		Env: append([]string{"PATH=" + os.Getenv("PATH"), noSearchDelay}, Env...), Timeout: 3 * time.Minute,
	}
	for _, dir := range []string{f.Config, f.Files} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	f.Write(t, "main.tf", RootModule)
	f.Variables(t, nil)
	if newBackend != nil {
		f.Backend = newBackend(t, f)
	}
	return f
}

func (f *Fixture) Write(t *testing.T, name, text string) {
	t.Helper()
	filetest.Put(t, filepath.Join(f.Config, name), text)
}

// Variables writes the variables file. The values are JSON.
func (f *Fixture) Variables(t *testing.T, values map[string]string) {
	t.Helper()
	var text strings.Builder
	text.WriteString(`{"files": "` + f.Files + `"`)
	for name, value := range values {
		text.WriteString(`, "` + name + `": ` + value)
	}
	f.Write(t, "terraform.tfvars.json", text.String()+"}")
}

// Outcome is the exit code, the result and the output of a run.
type Outcome struct {
	Code   int
	Result *result.Result
	Raw    string // the result document
	Stdout string
	Stderr string
	Took   time.Duration
}

func (o Outcome) String() string {
	return "result: " + o.Raw + "\nstdout:\n" + o.Stdout + "\nstderr:\n" + o.Stderr
}

// Command prepares a run. The context kills a run that hangs.
func (f *Fixture) Command(ctx context.Context, op string, flags ...string) *exec.Cmd {
	args := []string{"run", "--op", op, "--bin", f.Runtime.Path, "--module", f.Config,
		"--providers", f.Mirror, "--result", f.resultFile(), "--workdir", filepath.Join(f.Dir, "work")}
	if f.Backend != nil {
		args = append(args, f.Backend.Flags()...)
	}
	if !f.local() {
		args = append(args, "--config", f.Config)
	}
	cmd := exec.CommandContext(ctx, f.Binary, append(args, flags...)...)
	cmd.Dir, cmd.Env = f.Dir, f.Env
	if !f.local() { // in our images, the working directory is the user's home too
		cmd.Env = append([]string{"HOME=" + filepath.Join(f.Dir, "work")}, f.Env...)
	}
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// Run runs one operation to its end.
func (f *Fixture) Run(t *testing.T, op string, flags ...string) Outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), f.Timeout)
	defer cancel()
	return f.Finish(t, ctx, f.Command(ctx, op, flags...))
}

func (f *Fixture) Finish(t *testing.T, ctx context.Context, cmd *exec.Cmd) Outcome {
	t.Helper()
	_ = os.Remove(f.resultFile())
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	start := time.Now()
	err := cmd.Run()
	o := Outcome{Stdout: stdout.String(), Stderr: stderr.String(), Took: time.Since(start)}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("run: %v", err)
	}
	if ctx.Err() != nil {
		t.Fatalf("the run hung for %s:\n%s", f.Timeout, o)
	}
	o.Code = cmd.ProcessState.ExitCode()
	o.Read(t, f.resultFile())
	return o
}

func (o *Outcome) Read(t *testing.T, path string) {
	t.Helper()
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	o.Raw = string(data)
	if o.Result, err = result.Decode(data); err != nil {
		t.Fatalf("result document: %v\n%s", err, o)
	}
}

// Must runs an operation that must end with this exit code.
func (f *Fixture) Must(t *testing.T, code int, op string, flags ...string) Outcome {
	t.Helper()
	o := f.Run(t, op, flags...)
	if o.Result == nil {
		t.Fatalf("no result\n%s", o)
	}
	if o.Code != code {
		t.Fatalf("%s: exit %d, want %d\n%s", op, o.Code, code, o)
	}
	if got := o.Result.ExitCode(); got != code {
		t.Errorf("%s: the result stands for exit %d, the process ended with %d\n%s", op, got, code, o)
	}
	return o
}

func (o Outcome) Steps() string {
	var names []string
	for _, s := range o.Result.Steps {
		names = append(names, s.Name)
	}
	return strings.Join(names, " ")
}

// EachRuntime runs a test with both runtimes.
func EachRuntime(t *testing.T, test func(t *testing.T, runtime tools.Runtime)) {
	for _, runtime := range tools.Runtimes(t) {
		t.Run(runtime.Name, func(t *testing.T) { test(t, runtime) })
	}
}

// EitherRuntime is [EachRuntime] for a test that does not depend on the runtime. With -short, it uses only one.
func EitherRuntime(t *testing.T, test func(t *testing.T, runtime tools.Runtime)) {
	for _, runtime := range tools.EitherRuntime(t) {
		t.Run(runtime.Name, func(t *testing.T) { test(t, runtime) })
	}
}

// OnEachBackend runs a test with both runtimes on all three backends. With -short, each backend gets only one runtime,
// and both are still used.
func OnEachBackend(t *testing.T, test func(t *testing.T, f *Fixture)) {
	first := tools.EitherRuntime(t)[0]
	EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for name, newBackend := range Backends {
			if !testing.Short() || (runtime == first) == (name == "kubernetes") {
				t.Run(name, func(t *testing.T) { test(t, New(t, runtime, newBackend)) })
			}
		}
	})
}

// OnLookable runs a test on each backend whose lock the runner can inspect: statesrv and kubernetes. It chooses the
// runtimes as [EitherRuntime] does.
func OnLookable(t *testing.T, test func(t *testing.T, f *Fixture)) {
	for name, newBackend := range map[string]func(*testing.T, *Fixture) Backend{"statesrv": NewStatesrv, "kubernetes": Backends["kubernetes"]} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) { test(t, New(t, runtime, newBackend)) })
		})
	}
}

// LastLine returns the last line of the run's standard error.
func (o Outcome) LastLine() string { return LastLine(o.Stderr) }

func (f *Fixture) PlanKey(t *testing.T) string {
	t.Helper()
	path := f.Dir + "/plan.key"
	Overwrite(t, path, strings.Repeat("k", 32))
	return path
}

// OtherPlan is a well-formed hash that no plan has.
const OtherPlan = "p2:0000000000000000000000000000000000000000000000000000000000000000"

// Thrifty in the environment saves processor time in a test that starts providers thousands of times.
var Thrifty = []string{"GOGC=300", "GOMAXPROCS=1", "TF_DISABLE_PLUGIN_TLS=1", "CAPTF_PASS_ENV=TF_DISABLE_PLUGIN_TLS"}
