//go:build integration

package bench

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	maxBinary   = 22 << 20 // bytes
	maxResident = 30 << 10 // KiB
)

// The limit is there to catch a heavy dependency. It is no reason to write code less plainly.
func TestBinaryIsSmallAndStatic(t *testing.T) {
	path := tools.Build(t, "./cmd/captf-runner")
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if info.Size() > maxBinary {
		t.Errorf("captf-runner has %d bytes, at most %d are allowed: it is copied into every pod", info.Size(), maxBinary)
	}
	binary, err := elf.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()
	for _, program := range binary.Progs {
		if program.Type == elf.PT_INTERP || program.Type == elf.PT_DYNAMIC {
			t.Errorf("captf-runner is not static: it has a segment %s", program.Type)
		}
	}
	for _, name := range []string{".symtab", ".debug_info", ".zdebug_info"} {
		if binary.Section(name) != nil {
			t.Errorf("captf-runner is not stripped: it has a section %s", name)
		}
	}
}

// moment is a point in a run at which the runner's memory is measured: when its child has created
// this file. The child waits until file.seen exists.
type moment struct {
	file  string
	field string // in /proc/PID/status: VmHWM is the peak so far, VmRSS the current value
}

// pause is the child's side of it, as a shell function for a stub: pause FILE.
const pause = `pause() { touch "$1"; until [ -e "$1.seen" ]; do sleep 0.02; done; }
`

// wantResident runs an operation that must succeed, and checks the runner's memory at these moments.
func wantResident(t *testing.T, f *harness.Fixture, moments []moment, op string, flags ...string) {
	t.Helper()
	cmd := f.Command(t.Context(), op, flags...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for _, m := range moments {
		m.await(t, ended)
		kib, err := harness.Memory(cmd.Process.Pid, m.field)
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("%s: %s %d KiB", filepath.Base(m.file), m.field, kib)
		if kib > maxResident {
			t.Errorf("captf-runner had %d KiB in memory while its child worked, at most %d are allowed", kib, maxResident)
		}
		harness.Overwrite(t, m.file+".seen", "")
	}
	if err := <-ended; err != nil {
		t.Errorf("the run failed: %v", err)
	}
}

func (m moment) await(t *testing.T, ended <-chan error) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		if _, err := os.Stat(m.file); err == nil {
			return
		}
		select {
		case err := <-ended:
			t.Fatalf("the run ended before there was %s: %v", m.file, err)
		case <-tick.C:
		}
	}
}

func TestMemoryWhileApplying(t *testing.T) {
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		f.Write(t, "slow_override.tf", "resource \"probe_file\" \"second\" {\n  delay = \"1s\"\n}\n")
		wantResident(t, f, []moment{{filepath.Join(f.Files, "first"), "VmHWM"}}, "apply", "--keep-log", "--job-name=job", "--job-uid=uid")
	})
}

// The runner must not need more memory if the runtime prints a lot. The stub waits until the memory
// has been measured.
func TestMemoryWithLargeOutput(t *testing.T) {
	const event = `{\"@message\":\"module.network.aws_subnet.private[%d]: Plan to create\",\"@module\":\"tofu.ui\",\"@timestamp\":\"2026-11-30T01:53:33.894008Z\",` +
		`\"change\":{\"resource\":{\"addr\":\"module.network.aws_subnet.private[%d]\",\"module\":\"module.network\",\"resource\":\"aws_subnet.private[%d]\",\"implied_provider\":\"aws\",` +
		`\"resource_type\":\"aws_subnet\",\"resource_name\":\"private\",\"resource_key\":%d},\"action\":\"create\"},\"type\":\"planned_change\"}`
	for name, script := range map[string]string{
		"a line of 10 MiB":      `head -c 10485760 /dev/zero | tr '\0' x; echo`,
		"an event of 10 MiB":    `printf '{"@message":"'; head -c 10485760 /dev/zero | tr '\0' x; echo '"}'`,
		"20 MiB of JSON events": `awk 'BEGIN { for (i = 0; i < 55000; i++) printf "` + event + `\n", i, i, i, i }'`,
		"20 MiB of text":        `yes 'Still creating... [10s elapsed]' | head -c 20971520`,
	} {
		t.Run(name, func(t *testing.T) {
			f := harness.NewHarmless(t)
			printed := filepath.Join(f.Dir, "printed")
			f.Stub(t, harness.Harmless+pause+`[ "$1" = apply ] || exit 0
`+script+`
pause '`+printed+`'`)
			wantResident(t, f, []moment{{printed, "VmHWM"}}, "apply", harness.MoreFlags()(f)...)
		})
	}
}

// The output of init is shown if it fails, and in a local run only then. It must never be in memory
// as a whole.
func TestMemoryWithLargeInit(t *testing.T) {
	for name, flags := range map[string]func(*harness.Fixture) []string{"backend": harness.MoreFlags(), "local": harness.OnlyFlags("--local")} {
		t.Run(name, func(t *testing.T) {
			f := harness.NewHarmless(t)
			printed := filepath.Join(f.Dir, "printed")
			f.Stub(t, harness.Harmless+pause+`[ "$1" = init ] || exit 0
yes 'Finding a version of something that init looks for' | head -c 52428800
pause '`+printed+`'`)
			wantResident(t, f, []moment{{printed, "VmHWM"}}, "apply", flags(f)...)
		})
	}
}

// Any program may be given as the runtime, and print any amount when asked for its version.
func TestMemoryWithLargeVersion(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Stub(t, `[ "$1" != version ] || exec head -c 104857600 /dev/zero`)
	most, err := peak(t, f.Command(t.Context(), "apply", harness.MoreFlags()(f)...))
	t.Logf("%d KiB, %v", most, err)
	if err == nil || most > maxResident {
		t.Errorf("captf-runner had %d KiB in memory while its child worked, at most %d are allowed; the run ended with: %v", most, maxResident, err)
	}
}

// A plan of 20 MiB is read between two steps: it must not be in memory while show-json prints it,
// or while apply applies it.
func TestMemoryWithLargePlan(t *testing.T) {
	change := func(address, content string) string {
		return `{\"address\":\"` + address + `\",\"mode\":\"managed\",\"type\":\"a\",\"name\":\"b\",\"provider_name\":\"x\",\"change\":{\"actions\":[\"create\"],\"before\":null,` +
			`\"after\":{\"content\":\"` + content + `\"},\"after_unknown\":{\"id\":true},\"before_sensitive\":false,\"after_sensitive\":{}}}`
	}
	f := harness.NewHarmless(t)
	shown, applying := filepath.Join(f.Dir, "shown"), filepath.Join(f.Dir, "applying")
	f.Stub(t, harness.Harmless+pause+`case "$1" in
plan) exit 2 ;;
apply) pause '`+applying+`' ;;
show)
	awk 'BEGIN {
		printf "{\"format_version\":\"1.2\",\"terraform_version\":\"1.5.7\",\"resource_changes\":["
		for (i = 0; i < 22000; i++) printf "`+change("a.b[%d]", strings.Repeat("x", 750))+`,", i
		print "`+change("a.last", "")+`]}"
	}'
	pause '`+shown+`' ;;
esac`)
	wantResident(t, f, []moment{{shown, "VmHWM"}, {applying, "VmRSS"}}, "apply", harness.MoreFlags("--guard-deletes")(f)...)
	harness.WantGone(t, filepath.Join(f.Dir, "work", "captf.tfplan.json"))
}

// A state of 40 MiB is assembled before the first child starts, and must not stay in memory.
func TestMemoryWithLargeRestore(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Chunks(t, statetest.Gzip([]byte(`{"version":4,"serial":1,"lineage":"l","outputs":{"x":{"value":"`+strings.Repeat("x", 40<<20)+`","type":"string"}}}`)))
	pushing := filepath.Join(f.Dir, "pushing")
	f.Stub(t, harness.Harmless+pause+`[ "$1 $2" != "state push" ] || pause '`+pushing+`'`)
	wantResident(t, f, []moment{{pushing, "VmRSS"}}, "restore", harness.MoreFlags("--restore-chunks", "1")(f)...)
	harness.WantGone(t, filepath.Join(f.Dir, "work", "restore.tfstate"))
}

// The time to the first child would vary on a busy machine, so this compares CPU time: a run whose
// runtime fails at once must need no more than a runtime needs to print its version.
func TestStartIsCheap(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Runtime.Path = "/bin/false"
	run := leastCPU(t, func() *exec.Cmd { return f.Command(t.Context(), "apply", harness.MoreFlags()(f)...) })
	for _, runtime := range tools.Runtimes(t) {
		version := leastCPU(t, func() *exec.Cmd { return exec.CommandContext(t.Context(), tools.Bin(t, runtime.Name), "version") })
		t.Logf("captf-runner %s, %s version %s", run, runtime.Name, version)
		if run > version {
			t.Errorf("captf-runner needs %s of CPU to start two children, more than the %s of `%s version`", run, version, runtime.Name)
		}
	}
}

// leastCPU returns the lowest user and system time of several runs, including children.
func leastCPU(t *testing.T, command func() *exec.Cmd) time.Duration {
	t.Helper()
	least := time.Hour
	for range 10 {
		cmd := command()
		_ = cmd.Run() // some are meant to fail
		if cmd.ProcessState == nil {
			t.Fatalf("%s did not start", cmd)
		}
		least = min(least, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
	}
	return least
}

// Each process of a runtime costs about half as much as an init, so the version must come from the
// output of the steps.
func TestNoProcessForTheVersion(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		harness.Overwrite(t, filepath.Join(f.Dir, "plan.key"), strings.Repeat("k", 32))
		calls := f.Record(t)
		for _, op := range []string{"plan", "apply", "drift", "refresh", "destroy"} {
			o := f.Must(t, 0, op, "--plan-key-file", filepath.Join(f.Dir, "plan.key"), "--checkpoint=false") // those depend on the version
			for _, c := range calls.Calls(t) {
				if c.Step() == "version" {
					t.Errorf("%s: `version` was called", op)
				}
			}
			if o.Result.Runtime.Version == "" {
				t.Errorf("%s: no version in the result\n%s", op, o)
			}
		}
	})
}
