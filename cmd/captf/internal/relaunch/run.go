package relaunch

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// Of returns the command that repeats a run, with the run's approval. The parameter recorded is the command from the
// Job's annotation, or nil if the Job has none. Without a recorded command for the run's operation, Of builds one from
// the run, with placeholders for what it cannot know.
func Of(run launch.Run, recorded *Command) Command {
	var approval launch.Approval
	// run.Approval is empty for most runs, which leaves approval zero
	_ = json.Unmarshal([]byte(run.Approval), &approval)
	if recorded != nil && recorded.Op == run.Op {
		return recorded.Approving(approval.ExpectPlan)
	}
	c := Command{Op: run.Op}
	add := func(name string, values ...string) {
		for _, value := range values {
			c.Flags = append(c.Flags, Flag{Name: name, Value: value})
		}
	}
	repeatsLastApply := slices.Contains([]naming.Op{naming.Drift, naming.Refresh, naming.Recover}, run.Op)
	if !repeatsLastApply {
		c.Incomplete = true
		add("image", "IMAGE")
		add("file", "ROOT")
	}
	if run.Op == naming.Restore {
		add("backup", "NAME")
	}
	scope := cmp.Or(run.Scope, &naming.Scope{})
	c.Exec = scope.Command
	add("target", scope.Targets...)
	add("replace", scope.Replace...)
	if scope.SkipRefresh {
		c = c.with(Flag{Name: "refresh", Value: "false", Switch: true})
	}
	if scope.Destroy {
		c = c.with(Flag{Name: "destroy", Value: "true", Switch: true})
	}
	if approval.GuardDeletes {
		c = c.with(Flag{Name: "guard-deletes", Value: "true", Switch: true, NotForPlan: true})
	}
	return c.Approving(approval.ExpectPlan)
}
