package remote

import (
	"encoding/json"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/state"
)

func TestOnlyAMarkOrADefaultMakesAValuePublic(t *testing.T) {
	s := source{
		Outputs:  json.RawMessage(`{"db": {"host": "db.test", "password": "hunter2"}, "host": "db.test", "removed": "hunter3", "zone": "east"}`),
		Defaults: json.RawMessage(`{"zone": "east"}`),
	}
	if got := s.secrets(map[string]state.Output{"db": {Sensitive: true}, "host": {}}); !slices.Equal(got, []string{"hunter2", "hunter3"}) {
		t.Errorf("the secrets are %q", got)
	}
}

func TestUnreadableStateHidesAllOutputsAndOtherBackendsNone(t *testing.T) {
	var log strings.Builder
	con := console.New(io.Discard, false, slog.NewTextHandler(&log, nil))
	r := Reader{Steps: &step.Runner{Console: con, Runtime: &runtime.Runtime{}, Stop: runtime.NewStop(0)}}
	var module tfjson.StateModule
	for _, backend := range []string{"kubernetes", "s3"} {
		module.Resources = append(module.Resources, &tfjson.StateResource{Address: "data.terraform_remote_state." + backend, Type: dataSource, AttributeValues: map[string]any{
			"backend": backend, "config": map[string]any{"exec": map[string]any{"command": "login"}}, "outputs": map[string]any{"a": "from " + backend},
		}})
	}
	shown := &tfjson.Plan{PriorState: &tfjson.State{Values: &tfjson.StateValues{RootModule: &module}}}
	for range 2 {
		if got := r.Secrets(t.Context(), shown, "no-plan"); !slices.Equal(got, []string{"from kubernetes"}) {
			t.Errorf("the secrets are %q", got)
		}
	}
	if strings.Count(log.String(), "cannot log in with exec") != 1 {
		t.Errorf("want one warning:\n%s", log.String())
	}
}

func TestOldSecretIsFoundByItsPosition(t *testing.T) {
	for name, row := range map[string]struct {
		before, after any
		want          []string
	}{
		"the whole value":     {"old-one", "new-one", []string{"old-one"}},
		"two in a URL":        {"pg://old-one:old-two@a.test", "pg://new-one:new&two@a.test", []string{"old-one", "old-two"}},
		"beside a change":     {`{"host":"a.test","password":"old\u0026two"}`, `{"host":"b.test","password":"new\u0026two"}`, []string{"old&two"}},
		"a line of a text":    {"a: 1\ntoken: old-one\nb: 1\n", "a: 1\ntoken: new-one\nb: 2\n", []string{"old-one"}},
		"a new line":          {"a: 1\n", "a: 1\ntoken: new-one\n", nil},
		"an ordinary change":  {"small", "large", nil},
		"a new first element": {[]any{"prod"}, []any{"new-one", "prod"}, nil},
		"a create":            {nil, "new-one", nil},
	} {
		change := &tfjson.Change{Before: map[string]any{"a": row.before}, After: map[string]any{"a": row.after}}
		got := replacedBy([]string{"new-one", "new&two", ""}, &tfjson.Plan{ResourceChanges: []*tfjson.ResourceChange{{Change: change}}})
		if !slices.Equal(got, row.want) {
			t.Errorf("%s: the old secrets are %q, want %q", name, got, row.want)
		}
	}
}
