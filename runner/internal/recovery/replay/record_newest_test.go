//go:build matrix && torture

package replay

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// These roots need Terraform 1.16 and OpenTofu 1.12, or later: make recordings RUNTIMES="PATH PATH".

// The events are those of the second day's apply.
func TestRecordNewestForget(t *testing.T) {
	for _, runtime := range []string{"terraform", "tofu"} {
		s := newStudio(t, "forget", runtime, tools.Providers(t))
		text, err := files.ReadFile("testdata/forget.tf")
		must(t, err)
		root := string(text)
		s.write("main.tf", strings.Replace(root, `"moved"`, `"before"`, 1))
		if runtime == "terraform" { // it forgets only a tainted object
			s.run(0, "apply", "-auto-approve", "-var", "day=1")
			s.run(0, "taint", "terraform_data.kept")
			s.run(0, "taint", "terraform_data.before")
			s.write("terraform.tfvars", "day = 2")
		} else {
			s.firstDay()
		}
		s.write("main.tf", root+"moved {\n  from = terraform_data.before\n  to = terraform_data.moved\n}\n")
		s.Before = s.plan()
		s.Events = string(s.run(0, "apply", "-json", "-auto-approve"))
		s.name += "." + runtime
		s.save()
	}
}

// The events are those of the apply that fails.
func TestRecordNewestGuard(t *testing.T) {
	s := newStudio(t, "guard", "terraform", tools.Providers(t))
	s.firstDay()
	s.Events = string(s.run(1, "apply", "-json", "-auto-approve"))
	s.save()
}

func TestRecordNewestStore(t *testing.T) {
	s := newStudio(t, "store", "terraform", tools.Providers(t))
	s.firstDay()
	s.secondDay()
	s.save()
}
