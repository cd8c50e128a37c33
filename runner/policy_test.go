package runner

import (
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

// An image may name a policy for every run, and the program need not exist where no plan is checked.
func TestOnlyPlansAndAppliesLookForThePolicy(t *testing.T) {
	for _, op := range append(naming.Ops(), naming.Recover, naming.Exec, naming.Fetch) {
		o := Options{Op: op, Policy: "/missing"}
		if err := o.checkPolicy(); (err != nil) != (op == naming.Plan || op == naming.Apply) {
			t.Errorf("%s: error %v", op, err)
		}
		if err := o.forDebugging().checkPolicy(); err != nil {
			t.Errorf("debug of %s: %v", op, err)
		}
	}
}
