package main

import (
	"flag"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/naming"
)

func parse(args []string, environ ...string) error {
	return parseFlags(newFlags(&runner.Options{}), args, environ)
}

func TestEmptyValueOfEveryFlag(t *testing.T) {
	newFlags(&runner.Options{}).VisitAll(func(fl *flag.Flag) {
		f := runflag.All[fl.Name]
		isLocal := f.Name == runflag.State.Name
		op, isHarmless := "--op=apply", true
		if i := slices.IndexFunc(naming.Ops(), func(op naming.Op) bool { return f.RefusesEmpty(op, isLocal) }); i >= 0 {
			op, isHarmless = runflag.Op.Arg(string(naming.Ops()[i])), false
		}
		local := runflag.Local.Arg(strconv.FormatBool(isLocal))
		errArg, errVariable := parse([]string{f.Arg(""), op, local}), parse([]string{op, local}, f.Env()+"=")
		switch {
		case isHarmless:
			if errVariable != nil {
				t.Errorf("an empty %s is refused: %v", f.Env(), errVariable)
			}
		case errArg == nil || !strings.Contains(errArg.Error(), f.Name):
			t.Errorf("an empty %s: error %v", f, errArg)
		case errVariable == nil || !strings.Contains(errVariable.Error(), f.Env()+" is empty"):
			t.Errorf("an empty %s: error %v", f.Env(), errVariable)
		}
	})
}

// These cases do not depend on the rules of package runflag, so they fail if a safeguard is ever excused there.
func TestEmptyValues(t *testing.T) {
	for _, tt := range []struct {
		args, variable string
		refused        bool
	}{
		{"--op=destroy --expect-plan=", "", true},
		{"--expect-plan= --expect-plan=p2:0", "CAPTF_OP=apply", true},
		{"--op=destroy", "CAPTF_EXPECT_PLAN=", true},
		{"--op=destroy", "CAPTF_AWAIT_APPROVAL=", true},
		{"--op=destroy", "CAPTF_DRY_RUN=", true},
		{"--op=destroy", "CAPTF_TARGET=[]", true},
		{"--op=destroy", "CAPTF_TARGET=\n", true},
		{"--op=destroy --local --state=", "", true},
		{"--op=apply", "CAPTF_GUARD_DELETES=", true},
		{"--op=apply", "CAPTF_POLICY=", true},
		{"--op=plan --policy=", "", true},
		{"--op=destroy", "CAPTF_POLICY=", false},
		{"--op=apply", "CAPTF_ON_UNKNOWN=", true},
		{"--op=apply", `CAPTF_HIDE_VAR=["a", ""]`, true},
		{"--op=apply --rescue-dir=", "", true},
		{"--op=drift", "CAPTF_FAIL_ON_DRIFT=", true},

		{"--op=apply --guard-deletes --allow-deletes-hash=", "CAPTF_FORCE_UNLOCK=", false},
		{"--op=apply --guard-deletes", "CAPTF_GUARD_DELETES=", false},
		{"--op=apply --backend-config=secret_suffix=a", "CAPTF_BACKEND_CONFIG=", false},
		{"--op=apply", "CAPTF_STATE=", false},
		{"--op=plan --expect-plan=", "CAPTF_GUARD_DELETES=", false},
	} {
		err := parse(strings.Fields(tt.args), tt.variable)
		if (err != nil) != tt.refused {
			t.Errorf("%s with %q: error %v", tt.args, tt.variable, err)
		}
	}
}
