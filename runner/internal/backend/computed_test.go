package backend

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyWhatNoFlagGivesIsAskedFor(t *testing.T) {
	s, err := chosen(withBlock(t, "kubernetes", "token = var.token\nnamespace = var.namespace\nlabels = local.labels\nexec {}"), "namespace=given")
	if err != nil {
		t.Fatal(err)
	}
	const want = "the backend block has a nested block, which only the runtime can read; " +
		"the backend block computes labels: give its value with --backend-config labels=VALUE; " +
		"the backend block computes token: put that credential into CAPTF_BACKEND_CONFIG, from a Secret"
	if got := s.WhyIncomplete(); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestStackRefusesAComputedSettingThatMayNameAnotherState(t *testing.T) {
	stack, err := NewStack("prod", "infra")
	if err != nil {
		t.Fatal(err)
	}
	computing := func(key string) error {
		from := withBlock(t, "kubernetes", key+" = var.x")
		from.Stack = stack
		_, err := chosen(from)
		return err
	}
	for _, key := range []string{"namespace", "labels", "host"} {
		if err := computing(key); failure.ReasonOf(err) != result.ReasonUsage || !strings.Contains(err.Error(), key+" in the backend block of main.tf is computed") {
			t.Errorf("%s: the error is %v", key, err)
		}
	}
	if err := computing("insecure"); err != nil {
		t.Errorf("insecure: %v", err)
	}
}
