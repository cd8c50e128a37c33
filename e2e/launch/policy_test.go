//go:build integration

package launch

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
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

		s.keyboard = nil
		s.write("main.tf", privateBucket)
		approved := " --approve " + s.launch(0, "plan"+flags)
		s.launch(1, "apply --image stock -f DIR --policy "+s.program("#!/bin/sh\necho not today; exit 1")+approved, "not today")
		s.wantResources(0)
		p.wantSaid("captf plan show prod --job "+s.ran[0].Name, 0, "The policy has refused this plan.", "| "+ruleMessage)
		p.wantSaid("captf plan show prod --job other", 1, "no such plan")
		s.launch(0, "apply"+flags+approved) // the refusal has left the approval usable
		s.wantResources(1)
		s.launch(0, "apply -f DIR --dry-run", "--policy="+policy)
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
			j, err := s.journal(naming.Suffix(s.object)).Read(s.Context())
			return err == nil && harness.RestsAt(j, "probe_file.slow")
		})
		s.plainJob(-1, "apply", approved)
		s.check(os.RemoveAll(world + "/before-create-slow"))
		if log := s.plainJob(0, "plan"); hash.MatchString(log) {
			s.Fatalf("a plan before the recovery has a hash:\n%s", log)
		}
		s.plainJob(4, "recover")
		s.newPerson().wantSaid("captf state recover prod --dismiss probe_file.slow", 0)
		s.plainJob(0, "apply", "--expect-plan="+hash.FindString(s.plainJob(0, "plan")))
		s.wantResources(3)
	})
}

// The pod is a local process here, so the test does what the Dockerfile and the kubelet would.
func TestConftestAsInTheGuide(t *testing.T) {
	eachRuntime(t, publicBucket, func(s *site) {
		read := func(name string) string {
			text, err := os.ReadFile(filepath.Join(tools.Root(s), name))
			s.check(err)
			return string(text)
		}
		kubectl := func(line string) string {
			cmd := exec.Command(tools.Bin(s, "kubectl"), strings.Fields(line)[1:]...)
			cmd.Dir, cmd.Env = tools.Root(s), []string{"KUBECONFIG=" + s.kubeconfig, "HOME=" + s.TempDir()}
			out, err := cmd.Output()
			s.check(err)
			return string(out)
		}
		commands := strings.Split(s.quoted("plans.md", "examples/policy/rules"), "\n")
		var rules corev1.ConfigMap
		s.check(json.Unmarshal([]byte(kubectl(commands[1]+" --dry-run=client -o json")), &rules))
		volume := s.TempDir()
		filetest.Volume(s.T, volume, rules.Data)
		script := strings.NewReplacer("exec conftest", "exec "+tools.Bin(s, "conftest"), "=/policies", "="+volume).Replace(read("examples/policy/check-plan"))
		if !strings.Contains(read("examples/policy/Dockerfile"), "COPY check-plan /check-plan") {
			s.Error("the image lacks the script")
		}
		forJob := kubectl(regexp.MustCompile(`kubectl patch .*`).FindString(read("examples/policy/mount.yaml")))
		for _, text := range []string{"mountPath: /policies", "mountPath: /src", "name: " + rules.Name} {
			if !strings.Contains(forJob, text) {
				s.Errorf("no %q in\n%s", text, forJob)
			}
		}

		first := strings.NewReplacer("captf launch apply web", "apply -f DIR", "examples/", tools.Root(s)+"/examples/",
			"/check-plan", s.program(script)).Replace(commands[2])
		s.write("conftest.toml", `ignore = ".*"`+"\nno-fail = true\n") // it would switch the rules off
		s.launch(1, first, "| FAIL", "terraform_data.bucket must not be public", "terraform_data.bucket will be created")
		s.wantResources(0)
		s.write("main.tf", privateBucket)
		s.launch(0, first)
		s.write("main.tf", publicBucket)
		if hash := s.launch(1, "plan -f DIR", "must not be public"); hash != "" {
			s.Errorf("a refused plan prints %s", hash)
		}
		if pod := s.ran[len(s.ran)-1].Spec.Template.Spec.String(); !strings.Contains(pod, "MountPath:/policies,") {
			s.Errorf("the pod lacks the rules: %s", pod)
		}
		s.write("main.tf", "")
		s.launch(0, "plan -f DIR", "| WARN", "terraform_data.bucket will be deleted")
	})
}

func TestStackKeepsItsPolicy(t *testing.T) {
	eachRuntime(t, privateBucket, func(s *site) {
		const flags = " --module DIR"
		policy := s.program(noPublic)
		s.launch(0, "apply --image stock --policy "+policy+flags, "does not remember", "let them read resource_changes", "--root or spec.root")
		s.write("main.tf", publicBucket)
		s.launch(1, "apply"+flags, "as in the last apply: --policy "+policy, "| "+ruleMessage, "let them read resource_changes", "--policy=none drops it")
		if strings.Contains(s.screen.String(), "spec.root") {
			s.Errorf("an applied stack would be made again:\n%s", s.screen)
		}
		s.check(os.Remove(policy))
		s.launch(2, "apply"+flags, "is that of the last apply", "--policy=none drops it")
		s.launch(0, "apply --policy=none"+flags, "drops the policy "+policy, "1 changed")
		s.launch(0, "plan --dry-run"+flags)
		if strings.Contains(s.screen.String(), "policy") {
			s.Errorf("the policy is still there:\n%s", s.screen)
		}
	})
}

func TestMissedVariableNamesPassEnv(t *testing.T) {
	eachRuntime(t, `variable "size" {}`, func(s *site) {
		s.env = []string{"TF_VAR_size=1"}
		const advice = "--pass-env TF_VAR_size (spec.passEnv in a Workspace)"
		s.launch(1, "plan --image stock -f DIR -o json", advice)
		if !strings.Contains(s.log, "passes it (spec.passEnv") {
			s.Error(s.log)
		}
		s.launch(0, "plan --image stock -f DIR --pass-env TF_VAR_size")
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
