package operation

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

const deletesSubject = "guarded deletes"

// deletesGuard blocks a plan that deletes or replaces a resource, if an option or a check after init has asked for that.
func deletesGuard() guard {
	return guard{
		subject: deletesSubject,
		ops:     []naming.Op{naming.Apply},
		asks:    func(r Request) need { return needsReview.when(r.Approval.GuardDeletes) },
		finds:   func(_ context.Context, o *Operation) need { return needsReview.when(o.Found.WhyGuarded != "") },
		judge:   judgeDeletes,
	}
}

func judgeDeletes(ctx context.Context, o *Operation, p *madePlan) (v verdict, err error) {
	if !o.Approval.GuardDeletes && o.Found.WhyGuarded == "" {
		return v, nil
	}
	changes, err := p.changes(ctx)
	if err != nil {
		return v, err
	}
	if s := plan.Summarise(changes); s.Destructive() && !o.Approval.allowsDeletes() {
		v.refusal = o.Approval.blocked(s, o.Found.WhyGuarded)
	}
	return v, nil
}

func (a Approval) allowsDeletes() bool {
	return a.AllowDeletesHash != "" && a.AllowDeletesHash == a.InputsHash
}

// blocked returns the failure for a plan that contains guarded deletes. The argument why, if not empty, takes the place
// of the advice about flags.
func (a Approval) blocked(s plan.Summary, why string) *failure.Error {
	hint := "allow them for these inputs with --allow-deletes-hash " + a.InputsHash
	if a.InputsHash == "" {
		hint = "approve this plan by its hash: --op plan prints it, --expect-plan applies it, without --guard-deletes; " +
			"or allow deletes for these inputs: --inputs-hash and --allow-deletes-hash with the same text"
	}
	if a.ExpectPlan != "" && a.InputsHash == "" {
		hint = "it is the approved plan: leave out --guard-deletes"
	}
	f, names := blockedLosses(s)
	if a.NamesDeletes {
		hint = "these need an approval: " + strings.Join(names, ", ")
	}
	f.Err = fmt.Errorf("the plan deletes %d and replaces %d resources, and deletes are guarded: nothing was changed; %s", s.Delete, s.Replace, cmp.Or(why, hint))
	return f
}
