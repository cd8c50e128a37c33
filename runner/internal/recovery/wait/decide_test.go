package wait

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// words has the manual's word for each decision.
var words = map[decision]string{goOn: "continues", inform: "logs it", warn: "warns", await: "waits", stop: "stops"}

// cases has the facts that each row of the manual's table stands for, by the start of its first cell.
var cases = map[string]func(facts) bool{
	"The resource is busy":                                       func(f facts) bool { return f.status.Phase == provider.Busy },
	"The cloud reports a failure, and the plan no longer":        func(f facts) bool { return f.status.Phase == provider.Failed && !f.planned },
	"The update was not seen to begin":                           func(f facts) bool { return f.stage == approval.Waiting },
	"A [later step]":                                             func(f facts) bool { return f.lacksStep && f.stage != approval.Failed },
	"The resource is ready, and the plan no longer":              func(f facts) bool { return f.status.Phase == provider.Ready && !f.planned },
	"The plan shows the update again, and":                       func(f facts) bool { return f.planned && (f.status.Phase == provider.Ready || f.status.Text == "") },
	"The plan no longer shows the update, and the resource asks": func(f facts) bool { return !f.planned && f.asksToWait },
	"Anything else":                                              func(facts) bool { return true },
}

func everyCombination() (all []facts) {
	statuses := []provider.Status{
		{}, {Text: "stopped"}, {Phase: provider.Busy, Text: "busy"}, {Phase: provider.Ready, Text: "ready"}, {Phase: provider.Failed, Text: "failed"},
	}
	for _, run := range []runKind{resumedApply, otherApply, warnedApply} {
		for _, stage := range []approval.Stage{approval.Waiting, approval.Begun, approval.Stopped, approval.Failed} {
			for _, status := range statuses {
				for bits := range 16 {
					all = append(all, facts{run, stage, status, bits&1 > 0, bits&2 > 0, bits&4 > 0, bits&8 > 0})
				}
			}
		}
	}
	return all
}

// column returns the manual's column for a run.
func column(f facts) int {
	switch {
	case f.run == resumedApply:
		return 1
	case f.run == warnedApply || !f.reliedOn || f.stage == approval.Failed || f.stage == approval.Waiting:
		return 3
	}
	return 2
}

func TestEveryDecisionIsThatOfTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../../docs/reference/recovery.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "| any other apply |\n|---|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	left := everyCombination()
	for row := range strings.Lines(table) {
		cells := strings.Split(strings.Trim(row, "| \n"), " | ")
		before := len(left)
		for start, fits := range cases {
			if !strings.HasPrefix(cells[0], start) {
				continue
			}
			for _, f := range left {
				if got, want := words[decide(f)], cells[column(f)]; fits(f) && got != want {
					t.Errorf("%+v: the run %s, and the manual says that it %s", f, got, want)
				}
			}
			left = slices.DeleteFunc(left, fits)
		}
		if len(left) == before {
			t.Errorf("no combination reaches the row %q", cells[0])
		}
	}
	if len(left) > 0 {
		t.Errorf("the manual has no row for %d combinations, such as %+v", len(left), left[0])
	}
}
