package runner

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// scripted makes the run with a runtime that is a script with these cases. Its other commands succeed. It returns what
// the run has printed, and its error.
func (r *podRun) scripted(code int, cases string) (out, message string) {
	r.t.Helper()
	r.useScript(cases)
	var printed strings.Builder
	s := r.newSetup(Host{Environ: r.environ, Out: &printed})
	defer s.close()
	res, err := s.run(r.t.Context())
	if res.ExitCode() != code {
		r.t.Errorf("exit %d, want %d: %v", res.ExitCode(), code, err)
	}
	return printed.String(), fmt.Sprint(err)
}

func TestIDOfALivingPodIsNeverOffered(t *testing.T) {
	for name, row := range map[string]struct {
		arrange func(*podRun)
		offered bool
	}{
		"it runs":           {func(r *podRun) { r.pod("old", lock.PodRunning, oneRunner) }, false},
		"it is on record":   {func(r *podRun) { r.pod("old", lock.PodRunning, oneRunner); r.turnOf("old") }, false},
		"it cannot be read": {func(r *podRun) { r.Fail("GET pods/old", http.StatusInternalServerError) }, false},
		"it has ended":      {func(r *podRun) { r.pod("old", lock.PodFailed, oneRunner) }, true},
		"it is no pod":      {func(*podRun) {}, true},
	} {
		r := newPodRun(t)
		r.state("s", "", "")
		r.lockedBy("old")
		row.arrange(r)
		_, message := r.scripted(result.ExitRetry, "")
		if strings.Contains(message, "lock-id") != row.offered || strings.Contains(message, "--force-unlock") != row.offered {
			t.Errorf("%s: %s", name, message)
		}
	}
}

func TestStackWithItsOwnBackendReleasesBothLocks(t *testing.T) {
	const bucket = `state) printf 'Error: Error acquiring the state lock\n\nError message: held\nLock Info:\n  ID:        in-bucket\n  Who:       captf@%s\n' >&2; exit 1 ;;
force-unlock) echo "$*" >"$HOME/unlocked"; echo 'The state has been successfully unlocked!'; exit ;;
apply) exit 1 ;;` + printsVersion
	for name, row := range map[string]struct {
		phase    lock.PodPhase
		inBucket string
		code     int
		released bool
	}{
		"the pod has ended":         {lock.PodFailed, "old", result.ExitFailed, true},
		"the pod runs":              {lock.PodRunning, "old", result.ExitRetry, false},
		"a laptop holds the bucket": {lock.PodFailed, "laptop", result.ExitFailed, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newStackRun(t)
			r.keepOwnBackend()
			r.lockedBy("old")
			r.turnOf("old")
			r.pod("old", row.phase, oneRunner)
			r.scripted(row.code, fmt.Sprintf(bucket, row.inBucket))
			unlocked, _ := os.ReadFile(filepath.Join(r.dir, "work", "unlocked"))
			if strings.Contains(string(unlocked), "in-bucket") != row.released {
				t.Errorf("the runtime was told to release %q", unlocked)
			}
			r.wantLocked(row.phase == lock.PodRunning)
		})
	}
}

func TestLogOfAStackEndsWithItsSummary(t *testing.T) {
	r := newRecordedRun(t)
	r.options.Op = naming.Refresh
	if out, _ := r.scripted(result.ExitDone, ""); !strings.HasSuffix(out, "\nrefresh prod: 0 changed outside, 0 forgotten\n") {
		t.Errorf("the log is %q", out)
	}
	r.stack = nil
	if out, _ := r.scripted(result.ExitDone, ""); strings.Contains(out, "refresh prod") {
		t.Errorf("without --stack, the log is %q", out)
	}
}

func TestLogGetsNoDiffOfAnEncryptedState(t *testing.T) {
	for text, want := range map[string]bool{`{"version": 4, "serial": 1, "lineage": "l"}`: true, `{"serial": 1, "lineage": "l", "encrypted_data": "eA==", "encryption_version": "v0"}`: false} {
		r := newRecordedRun(t)
		r.state(r.suffix, "prod", "")
		r.Objects["secrets/"+naming.StateSecret(r.suffix, 0)].Data[state.DataKey] = tfstate.Compress([]byte(text))
		s := r.ends(reachedInit)
		s.standalone.WithholdDiff(t.Context(), s.operation, false)
		if s.operation.PrintDiff != want {
			t.Errorf("%s: the diff is printed: %t", text, s.operation.PrintDiff)
		}
	}
}

func TestLogGetsNoDiffIfAnOwnBackendMayBeEncrypted(t *testing.T) {
	for text, want := range map[string]bool{"# server_side_encryption {}": true, "terraform {\n  encryption {}\n}\n": false, "TF_ENCRYPTION": false} {
		r := newStackRun(t)
		r.keepOwnBackend()
		if text == "TF_ENCRYPTION" {
			r.environ = append(r.environ, "TF_ENCRYPTION=state {}")
			r.options.PassEnv = []string{text}
		} else {
			r.write("src/more.tf", text)
		}
		s := r.ends(reachedInit)
		s.standalone.WithholdDiff(t.Context(), s.operation, false)
		if s.operation.PrintDiff != want {
			t.Errorf("%s: the diff is printed: %t", text, s.operation.PrintDiff)
		}
	}
}

func TestOnlyARunThatSucceedsLeavesItsOutputs(t *testing.T) {
	const prints = `output) echo '{"key": {"value": "hunter2"}}'; exit ;;`
	r := newPlainRun(t)
	r.options.Op = naming.Refresh
	r.options.OutputsFile = filepath.Join(r.dir, "outputs.json")
	out, _ := r.scripted(result.ExitDone, prints)
	info, _ := os.Stat(r.options.OutputsFile)
	text, err := os.ReadFile(r.options.OutputsFile)
	if err != nil || !strings.Contains(string(text), "hunter2") || info.Mode() != 0o600 || strings.Contains(out, "hunter2") {
		t.Fatalf("the file has %q, error %v, and the log %q", text, err, out)
	}
	for _, fails := range []string{"apply) exit 1 ;;", "output) exit 1 ;;"} {
		r.write("outputs.json", "old")
		_, message := r.scripted(result.ExitFailed, `init) [ ! -e "$HOME/../outputs.json" ] || exit 7 ;;`+fails)
		if _, err := os.Stat(r.options.OutputsFile); err == nil || strings.Contains(message, "exit 7") {
			t.Errorf("%s: a file is left, or init has seen the old one: %s", fails, message)
		}
	}
	r.options.Op = naming.Destroy
	r.ends(result.ExitUsage, "--outputs-file works with")
	r.options.Op = naming.Apply
	r.options.OutputsFile = filepath.Join(r.dir, "missing", "outputs.json")
	r.ends(result.ExitUsage, "writable directory")
}

const plansACreate = `plan) exit 2 ;;
show) echo '{"format_version": "1.2", "resource_changes": [{"address": "a.b", "mode": "managed", "change": {"actions": ["create"]}}]}'; exit ;;`

func TestPlanWithoutAKeyHasNoHash(t *testing.T) {
	r := newRecordedRun(t)
	r.options.Op, r.options.PlanKeyFile = naming.Plan, ""
	if out, _ := r.scripted(result.ExitDone, plansACreate); !strings.HasSuffix(out, "; no hash without --plan-key-file\n") {
		t.Errorf("the log is %q", out)
	}
	r.options.JobName = launchersJob // which would wait for the hash
	r.ends(result.ExitUsage, "--plan-key-file is missing")
}

func TestStackSufficesToKeepTheLogAndTheDiff(t *testing.T) {
	r := newStackRun(t)
	r.keepOwnBackend()
	r.options.KeepLog, r.options.KeepDiff = true, true
	s := r.ends(reachedInit)
	name := history.LogMeta("s", history.Run{UID: s.standalone.ID}).Name
	if _, saved := r.Objects["secrets/"+name]; !saved || strings.Contains(r.log.String(), "--keep-") {
		t.Errorf("the log is saved: %t\n%s", saved, &r.log)
	}
	r.stack = nil
	r.ends(reachedInit)
	if strings.Count(r.log.String(), "--keep-") != 2 {
		t.Errorf("without --stack, want two warnings:\n%s", &r.log)
	}
}
