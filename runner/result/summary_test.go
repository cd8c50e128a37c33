package result_test

import (
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestPlanSummary(t *testing.T) {
	for want, p := range map[string]result.Plan{
		"no changes":                          {},
		"2 to create":                         {Create: 2},
		"1 to update, 3 to delete":            {Update: 1, Delete: 3},
		"1 output to change":                  {OutputChanges: 1},
		"1 to replace, 1 to import":           {Replace: 1, Import: 1},
		"1 to create, 1 to move, 1 to forget": {Create: 1, Move: 1, Forget: 1},
	} {
		if got := p.Summary(); got != want {
			t.Errorf("%+v: %q, want %q", p, got, want)
		}
	}
}

func TestDriftNamesImportsAndAnEmptyState(t *testing.T) {
	for want, d := range map[string]result.Drift{
		"":                                  {Create: 1},
		"; 2 to import":                     {Import: 2},
		"; 1 to import; the state is empty": {Import: 1, EmptyState: true},
	} {
		if got := d.StateSummary(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRecoveryWithOnlyATriggeredReplacementSaysSo(t *testing.T) {
	if got := (result.Recovery{Due: true}).Summary(); got != "a replacement waits for the next apply or recover" {
		t.Errorf("the summary is %q", got)
	}
}

func TestRecoveryIsSummedUpInWords(t *testing.T) {
	for want, r := range map[string]result.Recovery{
		"the state now has 10 resources that an earlier run had created but not saved":                                           {Found: 9, Imported: 1},
		"the state of an earlier run is saved":                                                                                   {Pushed: true},
		"the state lacks 1 resource that an earlier run has created; an earlier run may have left 2 resources outside the state": {Pending: 1, Unknown: 2},
	} {
		if got := r.Summary(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSummaryOfADestroyCountsWhatItDidNotFind(t *testing.T) {
	if got := (result.Changes{NotFound: 2}).Summary(); got != "0 added, 0 changed, 0 destroyed, 2 not found" {
		t.Errorf("the summary is %q", got)
	}
}
