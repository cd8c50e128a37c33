package harness

import (
	"context"
	"testing"
)

// Debug runs captf-runner debug with the flags of an apply and these arguments. It must end with this exit code.
func (f *Fixture) Debug(t *testing.T, code int, args ...string) Outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), f.Timeout)
	defer cancel()
	cmd := f.Command(ctx, "apply", args...)
	cmd.Args[1] = "debug"
	o := f.Finish(t, ctx, cmd)
	if o.Code != code || o.Result != nil {
		t.Fatalf("want exit code %d and no result:\n%s", code, o)
	}
	return o
}
