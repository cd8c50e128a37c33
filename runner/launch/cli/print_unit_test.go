package cli

import (
	"testing"
)

func TestOneLine(t *testing.T) {
	if got, want := oneLine("refused\n\n  To retry:\n\n    push\n"), "refused; To retry:; push"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
