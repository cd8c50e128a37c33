//go:build integration

package operations

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// withPolicy runs a test with a policy in the environment, as an image sets it. The script is at $CAPTF_POLICY, and
// DIR in it stands for the fixture's directory.
func withPolicy(t *testing.T, script string, test func(t *testing.T, f *harness.Fixture)) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Env = append(f.Env, "CAPTF_POLICY="+f.Dir+"/policy")
		writePolicy(t, f, script)
		test(t, f)
	})
}

func writePolicy(t *testing.T, f *harness.Fixture, script string) {
	if err := os.WriteFile(f.Dir+"/policy", []byte("#!/bin/sh\n"+strings.ReplaceAll(script, "DIR", f.Dir)), 0o700); err != nil {
		t.Fatal(err)
	}
}

func wantRefusal(t *testing.T, o harness.Outcome, message string) {
	t.Helper()
	e := o.Result.Error
	if e.Kind != result.KindStep || e.Step != "plan" || e.Reason != result.ReasonPolicy || !strings.Contains(e.Tail, message) {
		t.Errorf("want the policy's %q\n%s", message, o)
	}
	if p := o.Result.Plan; p.Hash+p.P2 != "" || o.Result.Changes != nil || strings.Contains(o.Steps(), "apply") {
		t.Errorf("want no hash and no apply\n%s", o)
	}
}

func TestPolicyChecksOnlyPlansAndAppliesWithChanges(t *testing.T) {
	withPolicy(t, `grep -o '"secret":"[^"]*"'; exit 1`, func(t *testing.T, f *harness.Fixture) {
		for _, o := range []harness.Outcome{f.Must(t, 1, "apply"), f.Must(t, 1, "plan", "--plan-json", "plan.json")} {
			wantRefusal(t, o, `"secret":"(sensitive)"`)
			if strings.Contains(o.String(), "hunter2") || !strings.Contains(o.Stdout, "probe_file.first will be created") {
				t.Errorf("want the diff, and no secret\n%s", o)
			}
		}
		if o := f.Run(t, "apply", "--dry-run"); !strings.Contains(o.Stdout, "has to pass "+f.Dir+"/policy") {
			t.Errorf("the dry run does not name the policy\n%s", o)
		}
		harness.WantGone(t, f.Dir+"/plan.json")
		harness.WantGone(t, f.Files+"/first")

		// The apply takes the saved plan, and not the root as it is afterwards.
		writePolicy(t, f, `cat >DIR/seen; sed -i 's/default = "one"/default = "unchecked"/' DIR/config/main.tf $(find DIR/work/ -name main.tf)`)
		f.Must(t, 0, "apply")
		harness.WantFile(t, f.Files+"/first", "one")
		if seen, _ := os.ReadFile(f.Dir + "/seen"); !strings.Contains(string(seen), `"address":"probe_file.first"`) {
			t.Errorf("the policy has read %s", seen)
		}
		if root, _ := os.ReadFile(f.Config + "/main.tf"); !strings.Contains(string(root), "unchecked") {
			t.Error("the policy has not edited the root")
		}
		f.Write(t, "main.tf", harness.RootModule)
		writePolicy(t, f, "exit 1")
		f.WantNothingToDo(t)

		harness.Remove(t, f.Dir+"/policy")
		for _, flags := range [][]string{nil, {"--policy", f.Config + "/main.tf"}, {"--policy", f.Config}, {"--policy", "sh"}} {
			if o := f.Must(t, result.ExitUsage, "apply", flags...); o.Steps() != "" || !strings.Contains(o.LastLine(), "--policy") {
				t.Errorf("with %q\n%s", flags, o)
			}
		}
		f.Must(t, 0, "plan", "--destroy")
		f.Must(t, 0, "destroy")
		harness.WantGone(t, f.Files+"/first")
	})
}

func TestStopDuringAPolicyIsAnInterruption(t *testing.T) {
	withPolicy(t, "touch DIR/begun; sleep 600", func(t *testing.T, f *harness.Fixture) {
		run := f.Start(t, "plan")
		run.Await(t, "the policy runs", func() bool { return harness.Exists(f.Dir + "/begun") })
		run.Signal(t, syscall.SIGTERM)
		o := run.Finish(t)
		if o.Code != result.ExitRetry || o.Result.Error.Kind != result.KindInterrupted || o.Result.Plan != nil {
			t.Errorf("want an interruption without a plan\n%s", o)
		}
		if left, _ := filepath.Glob(f.Dir + "/work/captf.tfplan*"); len(left) > 0 {
			t.Errorf("it has left %s", left)
		}
	})
}

func TestUnreadablePlanFailsAnApplyWithAPolicy(t *testing.T) {
	withPolicy(t, "exit 0", func(t *testing.T, f *harness.Fixture) {
		f.Stub(t, `[ "$1" != show ] || exit 1; exec "$REAL" "$@"`)
		if o := f.Must(t, 1, "apply", "--keep-diff"); o.Result.Error.Step != "show-json" {
			t.Error(o)
		}
		harness.WantGone(t, f.Files+"/first")
	})
}

const noDeletes = `tee DIR/seen | grep -q '"actions":\["delete"' || exit 0; echo "nothing may be deleted"; exit 1`

func TestRetryOfAKilledApplyIsCheckedByWhatIsLeft(t *testing.T) {
	withPolicy(t, noDeletes, func(t *testing.T, f *harness.Fixture) {
		f.Env = append(f.Env, harness.NoCheckpoints)
		reached, open := f.Hold(t, "before-create-second")
		run := f.Start(t, "apply")
		reached(run)
		run.KillPod(t)
		open()
		harness.Remove(t, f.Dir+"/seen")
		asked := f.Must(t, 4, "apply")
		harness.RecoverAsTold(t, asked.Stderr, "--dismiss", "probe_file.second[0]")
		o := f.Must(t, 0, "apply")
		f.WantState(t, harness.Both...)
		seen, _ := os.ReadFile(f.Dir + "/seen")
		if asked.Result.Recovery.Imported != 1 || !strings.Contains(string(seen), `"id":"`+f.Files+`/first"`) || o.Result.Plan.Create != 1 {
			t.Errorf("the policy has read %s\n%s", seen, o)
		}
	})
}

// A resource whose provisioner was interrupted is tainted.
func TestRuleCanForbidTheReplacementThatARetryNeeds(t *testing.T) {
	withPolicy(t, noDeletes, func(t *testing.T, f *harness.Fixture) {
		f.Write(t, "script_override.tf", `resource "probe_file" "first" {
  provisioner "local-exec" { command = "[ -e ${var.files}/began ] || { touch ${var.files}/began; exec sleep 600; }" }
}`)
		run := f.Start(t, "apply")
		run.Await(t, "the provisioner runs", func() bool { return harness.Exists(f.Files + "/began") })
		run.Signal(t, syscall.SIGTERM)
		run.Finish(t)
		wantRefusal(t, f.Must(t, 1, "apply"), "nothing may be deleted")
		harness.WantFile(t, f.Files+"/first", "one")
		writePolicy(t, f, "exit 0")
		f.Must(t, 0, "apply")
		f.WantState(t, harness.Both...)
	})
}

func TestDebugRunsThePolicy(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		f.Env = append(f.Env, "CAPTF_POLICY="+f.Dir+"/policy")
		writePolicy(t, f, "echo not today; exit 1")
		wantDebug(t, f, 1, "the policy refused the plan (exit status 1): not today")
		wantDebug(t, f, 0, "the plan is not checked", "--policy=/missing")
		wantDebug(t, f, 0, "2 to add", "--policy=") // as the manifest of a drift check may have it
	})
}
