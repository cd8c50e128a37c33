//go:build matrix

package differential

import (
	"os"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// job runs captf-runner as Jobs do: the working directory always has the same path, and starts empty.
// At a site without a backend it runs it as a person does, with --local.
type job struct {
	*site
	launched bool   // captf launch brings the root
	hash     string // of the last plan
}

func (j *job) run(op string, flags ...string) (*result.Result, verdict) {
	check(j.t, os.RemoveAll(j.path("work")))
	j.write("result.json", "")
	j.write("plan.key", strings.Repeat("k", 32))
	module := "config"
	if j.module.has("module/") {
		module = "module"
	}
	args := []string{
		"run", "--op", op, "--pass-env", "TF_VAR_*", "--bin", j.release.Path, "--providers", tools.Providers(j.t),
		"--result", j.path("result.json"),
	}
	switch {
	case j.launched:
		args = append(append(args, j.launch()...), "--workdir", j.path("work"))
	case j.backend == nil:
		args = append(args, "--local", "--module", j.root)
	case j.module.Root:
		args = append(args, "--root", j.path("config"), "--workdir", j.path("work"))
	default:
		args = append(args, "--config", j.path("config"), "--module", j.path(module), "--workdir", j.path("work"))
	}
	if !j.launched {
		args = append(args, j.varFiles()...)
	}
	_, code := j.exec(".", nil, tools.Build(j.t, "./cmd/captf-runner"), slices.Concat(args, j.backend, flags)...)
	data, err := os.ReadFile(j.path("result.json"))
	check(j.t, err)
	r, err := result.Decode(data)
	if err != nil {
		j.t.Fatalf("%s: %v\n%s", op, err, &j.log)
	}
	return r, verdict{Succeeded: code == 0}
}

func (j *job) plan() verdict {
	r, v := j.run("plan", "--plan-key-file", j.path("plan.key"))
	if p := r.Plan; p != nil {
		j.hash = p.Hash
		v.Planned = changes{
			Create: p.Create, Update: p.Update, Replace: p.Replace, Delete: p.Delete,
			Import: p.Import, Move: p.Move, Forget: p.Forget, Outputs: p.OutputChanges, Actions: actions(p.Resources),
		}
	}
	return v
}

func (j *job) apply() verdict {
	_, v := j.run("apply")
	return v
}

// guardedApply approves the last plan if the guard stops the apply.
func (j *job) guardedApply() verdict {
	before := j.observe()
	r, v := j.run("apply", "--guard-deletes")
	if r.Error == nil || r.Error.Kind != result.KindBlocked {
		return v
	}
	if diff := cmp.Diff(before, j.observe()); diff != "" {
		j.t.Errorf("a blocked apply changed something (-before +after):\n%s", diff)
	}
	_, v = j.run("apply", "--guard-deletes", "--inputs-hash=v2", "--allow-deletes-hash=v2",
		"--expect-plan", j.hash, "--plan-key-file", j.path("plan.key"))
	v.Destructive = true
	return v
}

func (j *job) drift() verdict {
	r, v := j.run("drift")
	if d := r.Drift; d != nil {
		v.Drifted = d.Detected
		v.Planned = changes{Create: d.Create, Update: d.Update, Replace: d.Replace, Delete: d.Delete, Actions: actions(d.Resources)}
	}
	return v
}

func (j *job) destroy() verdict {
	_, v := j.run("destroy")
	return v
}

func actions(resources []result.Change) map[string]string {
	byAddress := map[string]string{}
	for _, r := range resources {
		byAddress[r.Address] = r.Action
	}
	return byAddress
}
