package runner

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestErrorShowsItsValuesOnlyToAPerson(t *testing.T) {
	const failingPlan = `plan) printf 'Error: Invalid index\n\n  on main.tf line 1:\n   1: a = var.sizes[var.size]\n    | var.size is "xl"\n\nNo such key.\n' >&2; exit 1 ;;`
	for name, row := range map[string]struct {
		local, inPod, debugs, want bool
	}{
		"a Job":            {inPod: true},
		"docker run":       {},
		"--local in a pod": {local: true, inPod: true},
		"--local":          {local: true, want: true},
		"debug":            {debugs: true, want: true},
		"debug in a pod":   {debugs: true, inPod: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPlainRun(t)
			r.useScript(failingPlan)
			o := r.options
			o.Op = naming.Plan
			if row.local {
				t.Chdir(r.dir) // for .captf
				o.Local, o.Module, o.Root, o.BackendConfig = true, o.Root, "", nil
			}
			var printed strings.Builder
			host := Host{Out: &printed, Log: slog.New(slog.DiscardHandler)}
			if row.inPod {
				host.Environ = []string{"KUBERNETES_SERVICE_HOST=127.0.0.1"}
			}
			var err error
			if row.debugs {
				_, err = Debug(t.Context(), o, host)
			} else {
				_, err = Run(t.Context(), o, host)
			}
			if got := printed.String(); !strings.Contains(got, "No such key") || strings.Contains(got, `var.size is "xl"`) != row.want {
				t.Errorf("%v, after:\n%s", err, got)
			}
		})
	}
}

func TestPlanPrintsItsTotalUnlessALauncherDoes(t *testing.T) {
	const changes = `plan) exit 2 ;;
show) echo '{"format_version": "1.2", "resource_changes": [{"address": "a.b", "mode": "managed", "change": {"actions": ["create"]}}]}'; exit ;;`
	for jobName, want := range map[string]int{"": 1, "mine": 1, launchersJob: 0} {
		r := newPlainRun(t)
		r.options.Op, r.options.JobName, r.options.PlanKeyFile = naming.Plan, jobName, r.process.Account+"/token"
		if out, _ := r.scripted(result.ExitDone, changes); strings.Count(out, "Plan: 1 to create\n") != want {
			t.Errorf("the Job %q prints:\n%s", jobName, out)
		}
	}
}
