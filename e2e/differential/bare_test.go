//go:build matrix

package differential

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"github.com/captf/captf-runner/internal/test/tools"
)

// bare is the oracle: a person who runs the runtime in a checkout of the root. It shares no code with
// the runner, and takes plans from the output of "plan -json", where the runner uses "show -json".
type bare struct {
	*site
	planned changes // by the last plan
}

func (b *bare) runtime(args ...string) (stdout []byte, ok bool) {
	env := []string{"CHECKPOINT_DISABLE=1", "TF_INPUT=0", "GOGC=400", "TF_CLI_CONFIG_FILE=" + b.path("cli.tfrc")}
	stdout, code := b.exec(b.checkout(), env, b.release.Path, slices.Concat(args, b.varFiles())...)
	return stdout, code == 0
}

// checkout returns the directory in which the person works. A root can see the name of its own.
func (b *bare) checkout() string {
	if b.module.Root {
		return "config"
	}
	return "checkout"
}

// init brings the checkout up to date.
func (b *bare) init() bool {
	b.write("cli.tfrc", fmt.Sprintf("provider_installation {\n  filesystem_mirror { path = %q }\n}\n", tools.Providers(b.t)))
	b.write(b.checkout()+"/backend_override.tf.json", `{"terraform": {"backend": {"kubernetes": {}}}}`)
	if !b.module.Root {
		_, code := b.exec(".", nil, "cp", "-R", "config/.", "checkout")
		if code != 0 {
			b.t.Fatalf("copy the root:\n%s", &b.log)
		}
	}
	_, ok := b.runtime(append([]string{"init", "-no-color", "-reconfigure"}, b.backend...)...)
	return ok
}

func (b *bare) plan() verdict {
	b.planned = changes{}
	if !b.init() {
		return verdict{}
	}
	stdout, ok := b.runtime("plan", "-json")
	if ok {
		b.planned = b.parsePlan(stdout)
	}
	return verdict{Succeeded: ok, Planned: b.planned}
}

func (b *bare) apply() verdict {
	_, ok := b.runtime("apply", "-json", "-auto-approve")
	return verdict{Succeeded: ok}
}

// guardedApply is a plain apply: a guard that lets a plan pass must not change what it does.
func (b *bare) guardedApply() verdict {
	v := b.apply()
	v.Destructive = b.planned.Delete+b.planned.Replace > 0
	return v
}

// realDrift knows the only provider in testdata whose objects are not logical.
var realDrift = regexp.MustCompile(`kubernetes_\S+: (Drift detected \(delete\)|Plan to )`)

func (b *bare) drift() verdict {
	stdout, ok := b.runtime("plan", "-json")
	if !ok {
		return verdict{}
	}
	c := b.parsePlan(stdout)
	if c.Outputs > 0 && !realDrift.Match(stdout) { // a drift check also stores new outputs
		b.runtime("apply", "-json", "-auto-approve", "-refresh-only")
	}
	c.Outputs = 0
	return verdict{Succeeded: true, Planned: c, Drifted: len(c.Actions) > 0}
}

func (b *bare) destroy() verdict {
	_, ok := b.runtime("destroy", "-json", "-auto-approve")
	return verdict{Succeeded: ok}
}

func (b *bare) parsePlan(stdout []byte) changes {
	c := changes{Actions: map[string]string{}}
	counters := map[string]*int{"create": &c.Create, "update": &c.Update, "replace": &c.Replace, "delete": &c.Delete, "forget": &c.Forget}
	for line := range bytes.Lines(stdout) {
		var message struct {
			Type    string
			Outputs map[string]struct{ Action string }
			Change  struct {
				Action    string
				Resource  struct{ Addr string }
				Previous  *struct{} `json:"previous_resource"`
				Importing *struct{}
			}
		}
		check(b.t, json.Unmarshal(line, &message))
		for _, output := range message.Outputs {
			if output.Action != "noop" {
				c.Outputs++
			}
		}
		change := message.Change
		if message.Type != "planned_change" || slices.Contains([]string{"noop", "read", "open"}, change.Action) {
			continue
		}
		if change.Action == "remove" {
			change.Action = "forget"
		}
		c.Actions[change.Resource.Addr] = change.Action
		if n := counters[change.Action]; n != nil {
			*n++
		}
		if change.Previous != nil {
			c.Move++
		}
		if change.Importing != nil {
			c.Import++
		}
	}
	return c
}
