//go:build integration

package launch

import (
	"io"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const chain = `
resource "terraform_data" "net" { input = "a network" }
resource "terraform_data" "vm" { input = terraform_data.net.id }
`

func TestOneJobPlansAsksAndApplies(t *testing.T) {
	eachRuntime(t, chain, func(s *site) {
		s.keyboard = strings.NewReader("y\n")
		s.launch(4, "apply --image stock -f DIR", `+ input  = "a network"`, "2 to create", "the plan was declined")
		s.wantResources(0)

		s.keyboard = strings.NewReader("yes\n")
		s.launch(0, "apply --image stock -f DIR", "Only yes")
		s.wantResources(2)
		if len(s.ran) != 2 {
			s.Errorf("two commands took %d Jobs", len(s.ran))
		}
		s.keyboard = strings.NewReader("")
		s.launch(0, "apply -f DIR") // it has no changes, so there is no question

		s.keyboard = strings.NewReader("yes\n")
		s.launch(0, "destroy", "terraform_data.vm will be destroyed")
		if s.state() != nil || s.kept() != "" {
			s.Error("the state or its record is left")
		}
	})
}

func TestNoAnswerMeansNo(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], chain)
	silent, _ := io.Pipe()
	defer silent.Close()
	s.keyboard = silent
	s.launch(2, "apply --image stock -f DIR --detach", "--auto-approve")
	s.launch(4, "apply --image stock -f DIR --answer-timeout 1s", "nothing was changed")
	s.wantResources(0)
	s.launch(0, "apply --image stock -f DIR --auto-approve")
	s.wantResources(2)
}

func TestDestroyByItsPlan(t *testing.T) {
	eachRuntime(t, chain, func(s *site) {
		s.launch(0, "apply --image stock -f DIR")
		part := s.launch(0, "plan --destroy --target terraform_data.vm", "terraform_data.vm will be destroyed")
		s.launch(4, "destroy --target terraform_data.net --approve "+part, "terraform_data.net: delete was not approved")
		s.wantResources(2)
		s.launch(0, "destroy --approve "+s.launch(0, "plan --destroy", "2 to delete"))
		s.wantResources(0)
	})
}

// meanwhile answers yes, after it has done something else.
type meanwhile func()

func (do meanwhile) Read(line []byte) (int, error) {
	do()
	return copy(line, "yes\n"), nil
}

func TestStateIsWrittenWhileTheJobWaits(t *testing.T) {
	eachRuntime(t, chain, func(s *site) {
		s.keyboard = meanwhile(func() {
			if err := (jobtest.Kubelet{Client: s.client, Object: s.object}).WriteState(s.Context(), 7, ""); err != nil {
				s.Error(err)
			}
		})
		s.launch(4, "apply --image stock -f DIR", "someone has written the state")
		s.wantResources(0)
	})
}
