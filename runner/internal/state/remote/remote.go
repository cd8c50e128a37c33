// Package remote finds the secrets that a root module has read from another stack with terraform_remote_state.
//
// That data source drops the mark of a sensitive output, so the runtime shows the value in a diff. The other state still
// has the mark. The runner can read that state only if it is in the kubernetes backend.
package remote

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/redact"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/state"
)

const dataSource = "terraform_remote_state"

// source is what one data source has read.
type source struct {
	address            string
	Backend, Workspace string
	Config             map[string]json.RawMessage
	Outputs, Defaults  json.RawMessage
}

// Reader reads the states of other stacks, as the runtime of one run does.
type Reader struct {
	Steps *step.Runner
	Root  string // the folder in which the runtime runs

	read map[string]map[string]state.Output // by the settings of the state; an unreadable one has no outputs
}

// Secrets returns the new and the old values of the sensitive outputs of other stacks. shown is the plan that is saved
// in file.
func (r *Reader) Secrets(ctx context.Context, shown *tfjson.Plan, file string) (secrets []string) {
	for _, s := range sourcesOf(shown, file) {
		if s.Backend == "kubernetes" {
			secrets = append(secrets, s.secrets(r.outputs(ctx, s))...)
		}
	}
	return append(secrets, replacedBy(secrets, shown)...)
}

// sourcesOf returns what the data sources have read for a plan, and what they had read before.
func sourcesOf(shown *tfjson.Plan, file string) (sources []source) {
	for _, r := range plan.Prior(shown) {
		if r.Type == dataSource {
			s := source{address: r.Address}
			attributes, _ := json.Marshal(r.AttributeValues) // cannot fail for what was read as JSON
			_ = json.Unmarshal(attributes, &s)               // a field of another shape stays empty
			sources = append(sources, s)
		}
	}
	before, _, _ := runtime.PlannedStates(file) // if the plan is encrypted, only replacedBy finds the old values
	if !mentionsSource().Match(before) {
		return sources
	}
	objects, _ := tfstate.Objects(before)
	for _, o := range objects {
		if o.Type == dataSource {
			sources = append(sources, storedSource(o))
		}
	}
	return sources
}

// mentionsSource avoids parsing a state that has no such data source.
var mentionsSource = lazyregexp.New(dataSource)

// storedSource decodes a data source in a state, which stores an attribute of a dynamic type beside that type.
func storedSource(o tfstate.Object) source {
	var stored struct {
		Backend, Workspace string
		Config             struct{ Value map[string]json.RawMessage }
		Outputs, Defaults  struct{ Value json.RawMessage }
	}
	_ = json.Unmarshal(o.Attributes, &stored) // a field of another shape stays empty
	return source{o.Address, stored.Backend, stored.Workspace, stored.Config.Value, stored.Outputs.Value, stored.Defaults.Value}
}

// secrets returns the values that s has read, unless the other state has them in an output that is not sensitive, or
// they are defaults. So an output that this state no longer has counts as sensitive.
func (s source) secrets(outputs map[string]state.Output) []string {
	isPublic := func(name string) bool {
		output, exists := outputs[name]
		return exists && !output.Sensitive
	}
	every := func(string) bool { return true }
	public := map[string]bool{}
	for _, value := range slices.Concat(redact.FromVariables(s.Outputs, isPublic), redact.FromVariables(s.Defaults, every)) {
		public[value] = true
	}
	return slices.DeleteFunc(redact.FromVariables(s.Outputs, every), func(value string) bool { return public[value] })
}

// outputs returns the outputs of the state that s names. If it cannot read them, it warns and returns none.
func (r *Reader) outputs(ctx context.Context, s source) map[string]state.Output {
	key, _ := json.Marshal(source{Workspace: s.Workspace, Config: s.Config}) // cannot fail for what was read as JSON
	outputs, isRead := r.read[string(key)]
	if isRead {
		return outputs
	}
	outputs, err := r.fetch(ctx, s)
	if err != nil {
		r.Steps.Console.Warn("all outputs that "+r.Steps.Console.Secrets.Address(s.address)+" has read are hidden, because the runner cannot tell which are sensitive", "error", err)
	}
	if r.read == nil {
		r.read = map[string]map[string]state.Output{}
	}
	r.read[string(key)] = outputs
	return outputs
}

func (r *Reader) fetch(ctx context.Context, s source) (map[string]state.Output, error) {
	settings, err := backend.OfDataSource(s.Config, r.Steps.Getenv)
	if err != nil {
		return nil, err
	}
	other, err := kubernetes.Open(settings, r.Root)
	if err != nil {
		return nil, err
	}
	ctx, cancel := timeout.Within(ctx, r.Steps.Stop, readTime)
	defer cancel()
	return other.Outputs(ctx, s.Workspace)
}

// readTime limits reading one state, which may have many Secrets.
const readTime = time.Minute
