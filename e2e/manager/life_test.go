//go:build integration

package manager

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/captftest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const header = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" { type = string }`

// file declares a file whose content is an expression.
func file(name, content string) string {
	return fmt.Sprintf("resource \"probe_file\" %[1]q {\n  path = \"${var.files}/%[1]s\"\n  content = %s\n}", name, content)
}

func (s *story) wantCounts(want captftest.OlderCounts) {
	s.t.Helper()
	if got := s.counts(); got != want {
		s.t.Errorf("the person reads %+v, want %+v", got, want)
	}
}

// check runs an operation that needs no approval, and has to succeed.
func (s *story) check(op string) {
	s.t.Helper()
	if s.run(job{op: op}); s.outcome.Code != 0 {
		s.t.Fatal(s.outcome)
	}
}

func TestLife(t *testing.T) {
	each(t, setups, func(s *story) {
		s.edit(header, file("a", `"one"`), file("b", `"one"`))
		s.finish("create a", "create b")

		s.edit(header, file("a", `"two"`), file("b", `"one"`))
		s.review("probe_file.a (update)")
		s.finish("update a")

		s.edit(header, file("a", `"two"`), file("b", `"one"`), "# no change")
		s.finish()

		s.edit(header, file("a", `"two"`))
		s.approve("probe_file.b (delete)")
		s.wantCounts(captftest.OlderCounts{Destroy: 1})
		if strings.Contains(s.shown(), "--") {
			s.t.Errorf("the person is advised a flag: %s", s.shown())
		}
		s.finish("delete b")

		harness.Overwrite(s.t, filepath.Join(s.Files, "a"), "by hand")
		s.check("drift")
		s.wantCounts(captftest.OlderCounts{Change: 1})
		s.check("refresh")

		s.check("destroy")
		s.finish("delete a")
		if _, secrets := s.approvals(); secrets > 0 {
			s.t.Errorf("a new object of this name would get %d Secrets with approvals", secrets)
		}
	})
}

// A manager applies the hash of no changes unasked, so no other plan may have it.
func TestChangesThatTouchNoObjectNeedAnApproval(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newStory(t, runtime, setup{manual: true})
		a := file("a", `"one"`)
		s.edit(header, a)
		s.finish("create a")

		const output = `output "o" { value = 1 }`
		s.edit(header, a, output)
		s.approve()
		if s.last.Plan.Outputs != 1 {
			t.Errorf("the person reads of %d outputs", s.last.Plan.Outputs)
		}
		s.finish()

		harness.Overwrite(t, filepath.Join(s.Files, "b"), "one")
		s.edit(header, a, output, file("b", `"one"`), fmt.Sprintf("import {\n  to = probe_file.b\n  id = %q\n}", filepath.Join(s.Files, "b")))
		s.approve("probe_file.b (import)")
		s.finish()

		moved := strings.Replace(file("b", `"one"`), `"b"`, `"c"`, 1)
		s.edit(header, a, output, moved, "moved {\n  from = probe_file.b\n  to = probe_file.c\n}")
		s.approve("probe_file.c (move)")
		s.finish()
	})
}

func TestLargeBlockedApplyNamesItsDeletes(t *testing.T) {
	t.Parallel()
	s := newStory(t, tools.AnyRuntime(t), setup{})
	const name = "a_name_as_long_as_the_address_of_a_resource_in_a_module_of_a_module"
	s.edit(header, `resource "terraform_data" "`+name+`" { count = 60 }`)
	s.finish()
	s.edit(header)
	s.approve("deletes 60", name+"[0] (delete)")
	s.finish()
}
