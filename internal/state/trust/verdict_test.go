package trust

import (
	"testing"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/state"
)

func TestVerdict(t *testing.T) {
	held, stale := &lock.Finding{Verdict: lock.Foreign}, &lock.Finding{Verdict: lock.Stale}
	unfilled := State{Err: state.Inconsistent, Unfilled: true}
	for _, tt := range []struct {
		state State
		given Circumstances
		want  Verdict
	}{
		{State{}, Circumstances{Applied: true, Lock: held}, Sound},
		{State{Err: state.Encrypted}, Circumstances{}, Sound},
		{State{Err: state.NotFound}, Circumstances{}, Unwritten},
		{State{Err: state.NotFound}, Circumstances{Applied: true, Mendable: true}, Lost},
		{unfilled, Circumstances{Lock: held}, Unwritten},
		{unfilled, Circumstances{Applied: true}, Unsound},
		{State{Err: state.Corrupt}, Circumstances{}, Unsound},
		{State{Err: state.Corrupt}, Circumstances{Lock: held}, Changing},
		{State{Err: state.Corrupt}, Circumstances{Lock: stale, Mendable: true}, Torn},
		{State{Err: state.Replaced}, Circumstances{Lock: held, Mendable: true}, Unsound},
	} {
		if got := tt.state.Verdict(tt.given); got != tt.want {
			t.Errorf("%+v with %+v is %s, want %s", tt.state, tt.given, got, tt.want)
		}
	}
}
