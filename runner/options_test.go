package runner

import (
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyAnApplyWithoutAnApprovalAdoptsByName(t *testing.T) {
	for name, tt := range map[string]struct {
		options Options
		want    bool
	}{
		"an apply":         {Options{Op: naming.Apply, AdoptByName: true}, true},
		"without the flag": {Options{Op: naming.Apply}, false},
		"an approved one":  {Options{Op: naming.Apply, AdoptByName: true, ExpectPlan: "p3:1"}, false},
		"one that asks":    {Options{Op: naming.Apply, AdoptByName: true, AwaitApproval: time.Minute}, false},
		"a destroy":        {Options{Op: naming.Destroy, AdoptByName: true}, false},
		"a recovery":       {Options{Op: naming.Recover, AdoptByName: true}, false},
	} {
		if got := tt.options.adoptsByName(); got != tt.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestAdoptByNameIsAdvisedWhereItCanBeGiven(t *testing.T) {
	for i, o := range []Options{
		{Op: naming.Apply},
		{Op: naming.Apply, AdoptByName: true},
		{Op: naming.Apply, ExpectPlan: "p3:1"},
		{Op: naming.Apply, Dialect: result.CAPTF},
		{Op: naming.Destroy},
	} {
		if got := o.advisesByName(); got != (i == 0) {
			t.Errorf("case %d: %t", i, got)
		}
	}
}
