package runner

import (
	"fmt"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestWhatTiesAStackToItsState(t *testing.T) {
	type run struct {
		op                naming.Op
		resources, target string
		code              int
	}
	apply := run{op: naming.Apply}
	for name, row := range map[string]struct {
		runs []run
		tied bool
	}{
		"a check that finds nothing":   {[]run{{op: naming.Drift}, {op: naming.Refresh}}, false},
		"a check that finds resources": {[]run{{op: naming.Drift, resources: resourceInState}}, true},
		"an empty check after a use":   {[]run{apply, {op: naming.Drift}}, true},
		"a whole destroy":              {[]run{apply, {op: naming.Destroy}}, false},
		"a targeted destroy":           {[]run{apply, {op: naming.Destroy, target: "a.b"}}, true},
		"a failed destroy":             {[]run{apply, {op: naming.Destroy, code: result.ExitFailed}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newStackRun(t)
			r.keepOwnBackend()
			for _, run := range row.runs {
				r.options.Op, r.options.Scope.Targets = run.op, strings.Fields(run.target)
				r.scripted(run.code, fmt.Sprintf(`state) echo '{"version": 4, "serial": 1, "lineage": "l", "resources": [%s]}'; exit ;; destroy) exit %d ;;`, run.resources, run.code))
			}
			r.options.Op, r.options.Workspace = naming.Apply, "prod"
			if !row.tied {
				r.scripted(result.ExitDone, "")
			} else if _, message := r.scripted(result.ExitUsage, ""); !strings.Contains(message, "copy nothing, and run `captf state forget") {
				t.Errorf("the refusal is: %s", message)
			}
		})
	}
}

func TestAdviceForABackendBlockKeepsItsState(t *testing.T) {
	const moveFirst = "first move its state, or everything is created again"
	r := newStackRun(t)
	r.keepOwnBackend()
	r.options.OwnBackend = false
	_, message := r.scripted(result.ExitUsage, "")
	if !strings.Contains(message, "add --own-backend") || !strings.Contains(message, moveFirst) || strings.Contains(message, "state push") {
		t.Errorf("the refusal is: %s", message)
	}
	r.options.OwnBackend = true
	r.scripted(result.ExitDone, "")

	r = newStackRun(t)
	r.write("src/main.tf", strings.Replace(s3Block, "s3", "local", 1))
	if _, message := r.scripted(result.ExitUsage, ""); strings.Contains(message, "--own-backend") || !strings.Contains(message, moveFirst) {
		t.Errorf("a local state would not outlive the pod, but the refusal is: %s", message)
	}
}

func TestAdviceOfExecForAnOwnBackendLeadsToTheEdit(t *testing.T) {
	r := newStackRun(t)
	r.keepOwnBackend()
	r.options.Op, r.options.Scope.Command, r.options.BackedUp = naming.Exec, []string{"taint", "a.b"}, true
	if _, message := r.scripted(result.ExitUsage, ""); !strings.Contains(message, "--rescue-dir") || strings.Contains(message, "add --backed-up") {
		t.Errorf("the refusal is: %s", message)
	}
	r.options.RescueDir = t.TempDir()
	r.scripted(result.ExitDone, `state) echo '{"version": 4, "serial": 1, "lineage": "l", "resources": []}'; exit ;;`)
}
