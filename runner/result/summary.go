package result

import (
	"cmp"
	"fmt"
	"strings"
)

// Summary says in one line for people what has become of the resources of an earlier run.
func (r Recovery) Summary() string {
	var clauses []string
	add := func(n int, before, after string) {
		if n > 0 {
			clauses = append(clauses, before+" "+listCounts([]count{of(n, "resource", after)}))
		}
	}
	add(r.Imported+r.Found, "the state now has", "that an earlier run had created but not saved")
	add(r.Pending, "the state lacks", "that an earlier run has created")
	add(r.Unknown, "an earlier run may have left", "outside the state")
	add(r.Remade, "an earlier run has lost", "that lived only in its unsaved state")
	add(r.NotBegun, "an earlier run had planned", "that it did not begin")
	withoutCounts := "the state of an earlier run is saved"
	if r.Due {
		withoutCounts = "a replacement waits for the next apply or recover"
	}
	return cmp.Or(strings.Join(clauses, "; "), withoutCounts)
}

// Summary returns the counts in one line for people.
func (p Plan) Summary() string {
	summary := cmp.Or(listCounts([]count{
		{p.Create, "to create"}, {p.Update, "to update"}, {p.Replace, "to replace"}, {p.Delete, "to delete"},
		{p.Import, "to import"}, {p.Move, "to move"}, {p.Forget, "to forget"}, of(p.OutputChanges, "output", "to change"), of(p.Actions, "action", "to invoke"),
		of(p.Elsewhere, "object", "perhaps in another account or cluster"),
	}), "no changes")
	if p.StateLost {
		summary += ", but the state seems lost"
	}
	return summary
}

// Summary returns the counts in one line for people.
func (c Changes) Summary() string {
	if c == (Changes{}) {
		return "no changes"
	}
	return strings.TrimSuffix(fmt.Sprintf("%d added, %d changed, %d destroyed, ", c.Add, c.Change, c.Destroy)+listCounts([]count{
		{c.Import, "imported"}, {c.Move, "moved"}, {c.Forget, "forgotten"}, {c.NotFound, "not found"},
		of(c.OutputChanges, "output", "changed"), of(c.Actions, "action", "invoked"),
	}), ", ")
}

// ChecksSummary returns a clause about failed checks to append to a summary, or "" if there are none.
func (r *Result) ChecksSummary() string {
	if r == nil || r.FailedChecks == 0 {
		return ""
	}
	return "; " + listCounts([]count{of(r.FailedChecks, "check", "failed")})
}

// StateSummary returns a clause about pending imports, an empty state and an omitted save to append to a summary, or "".
func (d Drift) StateSummary() (clause string) {
	if d.Import > 0 {
		clause = fmt.Sprintf("; %d to import", d.Import)
	}
	if d.EmptyState {
		clause += "; the state is empty"
	}
	if d.SaveSkipped || d.SaveRefused {
		clause += "; nothing was saved"
	}
	return clause
}

func of(n int, noun, verb string) count {
	if n != 1 {
		noun += "s"
	}
	return count{n, noun + " " + verb}
}

type count struct {
	n    int
	what string
}

// listCounts lists the counts that are not zero.
func listCounts(counts []count) string {
	var parts []string
	for _, c := range counts {
		if c.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", c.n, c.what))
		}
	}
	return strings.Join(parts, ", ")
}

// Empty reports whether the plan changes nothing, so that it needs no approval.
func (p Plan) Empty() bool {
	return p.Create+p.Update+p.Replace+p.Delete+p.OutputChanges+p.Import+p.Move+p.Forget+p.Actions+p.Elsewhere == 0 && !p.StateLost
}
