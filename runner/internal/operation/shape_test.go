package operation

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/recovery/replay"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

func TestShapes(t *testing.T) {
	git, helm := demand{"git", needsAnyPlan}, demand{"helm", needsReview}
	login, loginBehindTunnel := demand{"login", needsSavedPlan}, demand{"login", needsAnyPlan}
	apply, destroy := Request{Op: naming.Apply}, Request{Op: naming.Destroy}
	for _, row := range []struct {
		name       string
		request    Request
		found      []demand
		hasActions bool

		form           form
		reasons, steps string // a * marks a step that applies the saved plan
	}{
		{"an ordinary apply", apply, []demand{{"git", needsNothing}}, false, oneStep, "", "apply"},
		{"an ordinary destroy", destroy, nil, false, oneStep, "", "destroy"},
		{"a plan changes nothing", Request{Op: naming.Plan, Approval: Approval{Policy: "/check"}}, nil, false, judgedPlan, "the policy", "plan show-json"},

		{"an approved hash", Request{Op: naming.Apply, Approval: Approval{ExpectPlan: "p3:a"}}, nil, false, savedPlan, "the approval", "plan show-json apply*"},
		{"a question", Request{Op: naming.Destroy, Approval: Approval{Await: time.Minute}}, nil, false, savedPlan, "the approval", "plan show-json destroy*"},
		{"guarded deletes", Request{Op: naming.Apply, Approval: Approval{GuardDeletes: true}}, nil, false, savedPlan, "guarded deletes", "plan show-json apply*"},
		{"a policy", Request{Op: naming.Apply, Approval: Approval{Policy: "/check"}}, nil, false, savedPlan, "the policy", "plan show-json apply*"},

		{"a tunnel stays possible", apply, []demand{git, loginBehindTunnel}, false, judgedPlan, "git, login", "plan apply"},
		{"one plan serves all", Request{Op: naming.Apply, Approval: Approval{KeepDiff: true}}, []demand{git}, false, savedPlan, "the diff, git", "plan show-json apply*"},
		{"the journal needs the changes", apply, []demand{login}, false, savedPlan, "login", "plan show-json apply*"},
		{"a destroy needs none", destroy, []demand{login}, false, savedPlan, "login", "plan destroy*"},
		{"unless it has actions", destroy, []demand{login}, true, savedPlan, "login", "plan show-json destroy*"},
		{"nor does a refresh", Request{Op: naming.Refresh}, []demand{login}, true, savedPlan, "login", "plan apply-refresh-only*"},

		{"a script's own apply shows its diff", Request{Op: naming.Apply, asGiven: true, Approval: Approval{KeepDiff: true}}, nil, false, oneStep, "", "apply"},
		{"and stays as it is", Request{Op: naming.Apply, asGiven: true}, []demand{helm}, false, judgedPlan, "helm", "plan show-json apply"},
		{"a script's saved plan", Request{Op: naming.Apply, GivenPlan: "/plan"}, nil, false, savedPlan, "the journal of a saved plan", "show-json apply*"},
		{"whose changes are known", Request{Op: naming.Apply, GivenPlan: "/plan", asGiven: true}, nil, false, oneStep, "", "apply*"},
	} {
		s, dir := shapeOf(row.request, append(row.request.demands(), row.found...), row.hasActions), workdir.At("work")
		var steps []string
		for _, c := range row.request.commands(s, dir) {
			if c.Name != step.Show && slices.Contains(c.Args(runtime.Args{}), dir.Plan()) {
				c.Name += "*"
			}
			steps = append(steps, c.Name)
		}
		if s.form != row.form || strings.Join(s.reasons, ", ") != row.reasons || strings.Join(steps, " ") != row.steps {
			t.Errorf("%s: the shape is %+v, with the steps %q", row.name, s, steps)
		}
	}
}

// countedShows is a runtime that counts the reading of a plan among its steps.
type countedShows struct{ *replay.Runtime }

func (r countedShows) Show(ctx context.Context, file, document string) (*tfjson.Plan, error) {
	r.Begun = append(r.Begun, "show")
	return r.Runtime.Show(ctx, file, document)
}

func TestAllGuardsShareOnePlan(t *testing.T) {
	const asksGit = `resource "terraform_data" "unplanned" {
	  provisioner "local-exec" { command = "V=$(git rev-parse HEAD)" }
	}`
	turnOn := map[string]func(*placedStack, *Operation){
		"git": func(s *placedStack, o *Operation) {
			s.writeInRoot("git.tf", asksGit)
			must(t, o.Root.InspectModules(t.Context()))
			o.Found.Git = o.Root.WatchGit(s.dir.Root, true)
		},
		"place": func(s *placedStack, _ *Operation) {
			s.editRecord(func(r *approval.Ledger) { r.Whereabouts.Moved = true })
		},
		"inputs":  func(_ *placedStack, o *Operation) { o.Approval.Doubt = provenance.Doubt{Differs: "a file is gone"} },
		"home":    func(_ *placedStack, o *Operation) { o.Found.MissedPaths = "~/certs" },
		"deletes": func(_ *placedStack, o *Operation) { o.Approval.GuardDeletes = true },
		"policy":  func(_ *placedStack, o *Operation) { o.Approval.Policy = "/bin/true" },
	}
	for names, want := range map[string]string{
		"":                                     "apply",
		"place":                                "plan apply",
		"git":                                  "plan show apply",
		"git place inputs":                     "plan show apply",
		"git place inputs home deletes policy": "plan show apply",
	} {
		s := newPlacedStack(t, "home")
		s.Pending = []string{dependent}
		must(t, os.MkdirAll(s.dir.Temp(), 0o700))
		s.adjust = func(o *Operation) {
			o.Runtime, o.Steps.Budget.OnUse = countedShows{s.Runtime}, func(time.Duration) {}
			for name := range strings.FieldsSeq(names) {
				turnOn[name](s, o)
			}
		}
		s.apply(0)
		s.wantSteps(want)
	}
}

// A plan that another guard has needed spares the halt, and the second plan after it.
func TestPlaceIsJudgedByThePlanOfAnotherGuard(t *testing.T) {
	s := newPlacedStack(t, "home")
	s.adjust = func(o *Operation) { o.Approval.Doubt = provenance.Doubt{Differs: "a file is gone"} }
	s.server = "alias"
	s.applyCalmly()
	s.wantSteps("plan apply")

	s.server, s.isLost = "other", true
	s.wantWrongPlace(naming.Apply, "is other, but was alias")
	s.wantSteps("plan")
}
