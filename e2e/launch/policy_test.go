//go:build integration

package launch

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

const (
	publicBucket  = `resource "terraform_data" "bucket" { input = "public" }`
	privateBucket = `resource "terraform_data" "bucket" { input = "private" }`
	ruleMessage   = "no bucket may be public"
	noPublic      = "#!/bin/sh\n" + `grep -q '"input":"public"' || exit 0; echo ` + ruleMessage + "; exit 1"
)

// program writes an executable file outside the root, and returns its path.
func (s *site) program(text string) string {
	path := filepath.Join(s.TempDir(), "program")
	s.check(os.WriteFile(path, []byte(text), 0o700))
	return "/." + path // otherwise the pod's own /tmp would hide it
}

// quoted returns the block of a guide that has this text.
func (s *site) quoted(page, text string) string {
	content, err := os.ReadFile(filepath.Join(tools.Root(s), "docs", page))
	s.check(err)
	for i, part := range strings.Split(string(content), "```") {
		if _, block, _ := strings.Cut(part, "\n"); i%2 == 1 && strings.Contains(block, text) {
			return block
		}
	}
	s.Fatalf("%s has no block with %s", page, text)
	return ""
}

func TestPolicyStopsALaunch(t *testing.T) {
	eachRuntime(t, publicBucket, func(s *site) {
		policy := s.program(noPublic)
		flags := " --image stock -f DIR --policy " + policy
		s.keyboard = strings.NewReader("yes\n")
		s.launch(1, "apply"+flags, "this plan was not applied", "terraform_data.bucket will be created", "Failed (policy)", ruleMessage)
		if len(s.ran) != 1 || strings.Contains(s.screen.String(), "Only yes") {
			s.Errorf("want no question and no retry, got %d Jobs\n%s", len(s.ran), s.screen)
		}
		s.wantResources(0)
		p := s.newPerson()
		p.wantSaid("captf doctor prod", 1, "the policy refused the plan", ruleMessage)
		p.wantSaid("captf plan show prod", 0, "The policy has refused this plan.")

		s.keyboard = nil
		s.write("main.tf", privateBucket)
		approved := " --approve " + s.launch(0, "plan"+flags)
		s.launch(1, "apply --image stock -f DIR --policy "+s.program("#!/bin/sh\necho not today; exit 1")+approved, "not today")
		s.wantResources(0)
		s.launch(0, "apply"+flags+approved) // the refusal has left the approval usable
		s.wantResources(1)
	})
}

func TestPolicyIsInTheAdviceAndInTheSuccessor(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(twoFiles)
		s.check(os.WriteFile(filepath.Join(world, "after-create-reached"), nil, 0o600))
		flags := " --image stock -f DIR --policy " + s.program("#!/bin/sh\n[ ! -e "+world+"/reached ] || [ -e "+world+"/allowed ] || { echo not now; exit 1; }")
		approved := " --approve " + s.launch(0, "plan"+flags)
		s.takeNextPod(syscall.SIGTERM, exists(world, "reached"))
		s.launch(1, "apply"+flags+approved, "retry 1 of 3", "not now", "has left of the approved plan p3:")
		p := s.newPerson()
		text, next := p.advice()
		if !strings.Contains(text, "the policy refused the plan") || !strings.Contains(next, "--policy") {
			s.Fatalf("the doctor says %s, and advises %s", text, next)
		}
		filetest.Put(s.T, world+"/allowed", "")
		_, launch, _ := strings.Cut(next, "then: ")
		p.wantSaid(launch, 0)
		s.wantResources(3)
		s.launch(0, "destroy --policy /missing", "--policy does not check a destroy")
		s.launch(2, "apply --image stock -f DIR --policy=", "--policy is empty")
		s.launch(2, "apply --image stock -f DIR --policy check", "not an absolute path")
	})
}

func TestPolicyStopsAPlainJob(t *testing.T) {
	eachRuntime(t, publicBucket, func(s *site) {
		policy := "--policy=" + s.program(noPublic)
		if log := s.plainJob(1, "apply", policy); !strings.Contains(log, ruleMessage) || !strings.Contains(log, "terraform_data.bucket will be created") {
			s.Errorf("want the message and the diff:\n%s", log)
		}
		s.wantResources(0)
		s.newPerson().wantSaid("captf doctor prod", 1, "the policy refused the plan", ruleMessage)
		s.write("main.tf", privateBucket)
		s.plainJob(0, "apply", policy)
		s.wantResources(1)
	})
}

// These are the steps of "Plan and approve" in docs/job.md.
func TestPlainJobsPlanAndApproveAfterAKill(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(strings.Replace(twoFiles, `"8s"`, `"0s"`, 1))
		s.env = append(s.env, "CAPTF_POLICY="+s.program(noPublic), "CAPTF_SEARCH_DELAY=1ms")
		hash := regexp.MustCompile(`p3:[0-9a-f]{64}`)
		s.plainJob(0, "recover") // it is harmless on a new stack
		approved := "--expect-plan=" + hash.FindString(s.plainJob(0, "plan"))
		s.loseNextPodAt(world+"/before-create-slow", func() bool {
			j, err := launch.NewClients(s.client, s.object.Namespace).Journal(naming.Suffix(s.object)).Read(s.Context())
			return err == nil && harness.RestsAt(j, "probe_file.slow")
		})
		s.plainJob(-1, "apply", approved)
		s.check(os.RemoveAll(world + "/before-create-slow"))
		if log := s.plainJob(0, "plan"); hash.MatchString(log) {
			s.Fatalf("a plan before the recovery has a hash:\n%s", log)
		}
		s.plainJob(0, "recover")
		s.plainJob(0, "apply", "--expect-plan="+hash.FindString(s.plainJob(0, "plan")))
		s.wantResources(3)
	})
}

// It is not in the package main, which is all that conftest tests by default.
const regoRule = `package buckets

deny contains "` + ruleMessage + `" if input.resource_changes[_].change.after.input == "public"
`

func TestConftestAsInTheGuide(t *testing.T) {
	eachRuntime(t, publicBucket, func(s *site) {
		script := strings.NewReplacer("exec conftest", "exec "+tools.Bin(s, "conftest"), "/policies", filetest.Tree(s.T, map[string]string{"buckets.rego": regoRule}))
		flags := " --image stock -f DIR --policy " + s.program(script.Replace(s.quoted("plans.md", "conftest test")))
		s.write("conftest.toml", `ignore = ".*"`+"\nno-fail = true\n") // it would switch the rules off
		if hash := s.launch(1, "plan"+flags, ruleMessage, "terraform_data.bucket will be created"); hash != "" {
			s.Errorf("a refused plan prints %s", hash)
		}
		s.launch(1, "apply"+flags, ruleMessage)
		s.wantResources(0)
		s.write("main.tf", privateBucket)
		s.launch(0, "apply"+flags)
		s.wantResources(1)
	})
}

func TestWrapperOfTheGuideSourcesCredentials(t *testing.T) {
	eachRuntime(t, `resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo logged in with $CLOUD_TOKEN" }
}`, func(s *site) {
		exports := filetest.Tree(s.T, map[string]string{"cloud": "export CLOUD_TOKEN=from-the-agent\n"})
		s.runtime = s.program(strings.NewReplacer("/vault/secrets", exports, "/captf/tofu", s.runtime).Replace(s.quoted("modules.md", "/vault/secrets")))
		s.launch(0, "apply --image stock -f DIR")
		if !strings.Contains(s.log, "logged in with from-the-agent") { // the guide says that it is not masked
			s.Error(s.log)
		}
	})
}
