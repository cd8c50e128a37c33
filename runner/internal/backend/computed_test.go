package backend

import (
	"errors"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/root"
)

func withKubernetesBlock(t *testing.T, settings string) Sources {
	t.Helper()
	dir := &workdir.Dir{Root: filetest.Tree(t, map[string]string{"main.tf": "terraform {\nbackend \"kubernetes\" {\n" + settings + "\n}\n}\n"})}
	module, err := root.Scan(dir.Root)
	if err != nil {
		t.Fatal(err)
	}
	return Sources{Module: module, Dir: dir}
}

func TestOnlyWhatNoFlagGivesIsAskedFor(t *testing.T) {
	s, err := chosen(withKubernetesBlock(t, "token = var.token\nnamespace = var.namespace\nlabels = local.labels\nexec {}"), "namespace=given")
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
	for key, isRefused := range map[string]bool{"namespace": true, "labels": true, "host": true, "insecure": false} {
		from := withKubernetesBlock(t, key+" = var.x")
		stack, errStack := NewStack("prod", "infra")
		from.Stack = stack
		_, err := chosen(from)
		if err = errors.Join(errStack, err); !isRefused {
			if err != nil {
				t.Errorf("%s: %v", key, err)
			}
			continue
		}
		if failure.ReasonOf(err) != result.ReasonUsage || !strings.Contains(err.Error(), key+" in the backend block of main.tf is computed") {
			t.Errorf("%s: the error is %v", key, err)
		}
	}
}
