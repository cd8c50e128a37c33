//go:build privileged

package wrap

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// forgetful replaces the file kept on its second day, and must not delete the old one.
const forgetful = probeProvider + `
variable "day" { type = number }
resource "probe_file" "kept" {
  path = "${var.world}/kept${var.day}"
  lifecycle { destroy = false }
}
resource "probe_file" "later" {
  path    = "${var.world}/later"
  content = probe_file.kept.id
}
`

// Each way to apply a replacement with destroy = false is disturbed at each of its moments. The retry may ask about the
// create that was in flight. In the end, the provider has done what the undisturbed apply does, and no more.
func TestReplacementThatForgets(t *testing.T) {
	t.Parallel()
	const run = "$RUNNER run --bin $TF --root app --workdir $HOME/work --result $HOME/result.json --stack app --on-unknown=stop --search-delay=1ms " +
		"--providers $MIRROR --pass-env 'TF_VAR_*' --pass-env 'PROBE_*' "
	const approved = run + "--plan-key-file $KEY "
	ways := map[string]string{
		"wrap":       "$TF apply -auto-approve",
		"wrap, json": "$TF apply -auto-approve -json",
		"wrap, plan": "$TF plan -out=plan; $TF apply plan",
		"run":        "exec " + run + "--op apply",
		"run, plan":  "exec " + run + "--op apply --keep-diff",
		"approved":   "exec " + approved + "--op apply --expect-plan $HASH",
	}
	moments := []string{"kill before-create-kept2", "kill after-create-kept2", "kill before-update-later", "evict before-create-kept2", "evict after-create-kept2"}
	for _, release := range tools.CurrentReleases(t) {
		if !release.Since("terraform", "1.16") && !release.Since("tofu", "1.12") {
			continue
		}
		for way, apply := range ways {
			for _, moment := range moments {
				t.Run(release.String()+"/"+way+"/"+moment, func(t *testing.T) {
					t.Parallel()
					s, begin := newSite(t, release.Runtime, scriptRepo("kubernetes", forgetful)), opening("kubernetes")
					s.flags, s.isBare = []string{"--search-delay=1ms"}, !strings.HasPrefix(way, "wrap")
					s.write(s.path("key"), strings.Repeat("k", 32))
					s.env = append(s.env, "RUNNER="+tools.Build(t, "./cmd/captf-runner"), "MIRROR="+tools.Mirror(t), "KEY="+s.path("key"))
					first, taint := begin+ways["wrap"], "; $TF taint probe_file.kept"
					if s.isBare {
						delete(s.repo, "app/backend.tf")
						begin, first, taint = "", run+"--op apply", "; "+run+"--op exec --backed-up -- taint probe_file.kept"
					}
					if release.Name != "terraform" { // Terraform 1.16 forgets only a tainted object
						taint = ""
					}
					s.run(0, "export TF_VAR_day=1\n"+first+taint)
					s.env = append(s.env, "TF_VAR_day=2")
					if way == "approved" {
						s.approve(approved)
					}
					s.disturb(moment, begin+apply)

					retry := s.start(begin + apply)
					if code := retry.wait(); code == 4 && strings.HasSuffix(moment, "kept2") {
						s.answerAboutKept(retry)
						if way == "approved" { // no approval covers an object that a person has named
							s.run(0, run+"--op recover")
							s.approve(approved)
						}
						s.run(0, begin+apply)
					} else if code != 0 {
						t.Fatalf("exit %d\n%s", code, retry)
					}
					wantSame(t, "calls of the provider", []string{"create kept1\n", "create kept2\n", "create later\n", "update later\n"}, s.calls())
					if content, _ := os.ReadFile(s.path("world/later")); string(content) != s.path("world/kept2") || s.isLocked() {
						t.Errorf("the dependent has %q, and the state is locked: %t", content, s.isLocked())
					}
				})
			}
		}
	}
}

// approve plans with this command, and hands the hash to all later pods.
func (s *site) approve(command string) {
	s.Helper()
	planned := s.run(0, command+"--op plan; cat $HOME/result.json")
	s.env = append(s.env, "HASH="+regexp.MustCompile(`"hash": ?"([^"]+)"`).FindStringSubmatch(planned.stdout.String())[1])
}

// disturb kills or evicts a script at a gate of the provider, as in "kill after-create-first".
func (s *site) disturb(moment, script string) {
	s.Helper()
	how, point, _ := strings.Cut(moment, " ")
	reached, open := s.gate(point)
	p := s.start(script)
	reached(p)
	p.await("the journal", func() bool {
		facts, want := s.recorded(), "Status:started"
		if !strings.Contains(point, "create") {
			want = "Status:created"
		}
		return strings.Contains(facts["run"], "Busy:false") && strings.Contains(facts["probe_file.kept"], want)
	})
	p.signal(map[string]syscall.Signal{"kill": syscall.SIGKILL, "evict": syscall.SIGTERM}[how])
	p.wait()
	open()
}

// answerAboutKept follows the advice of a pod that has asked, as a person who has looked for the file would.
func (s *site) answerAboutKept(asked *pod) {
	s.Helper()
	command, _, _ := strings.Cut(advisedImport.FindString(asked.says("probe_file.kept").String()), "--import")
	answer := fmt.Sprintf("--import probe_file.kept=%q", s.path("world/kept2"))
	if _, err := os.Stat(s.path("world/kept2")); err != nil {
		answer = "--dismiss probe_file.kept"
	}
	s.captf(command + answer)
}

// OpenTofu fails such a destroy on purpose.
func TestDestroyThatForgets(t *testing.T) {
	for _, release := range tools.CurrentReleases(t) {
		if release.Since("tofu", "1.12") {
			s, begin := newSite(t, release.Runtime, scriptRepo("s3", forgetful)), "export TF_VAR_day=1\n"+opening("s3")
			s.run(1, begin+"$TF apply -auto-approve; $TF destroy -auto-approve").says("fails it on purpose", "a repeat succeeds")
			s.run(0, begin+"$TF destroy -auto-approve")
			s.run(0, begin+"$TF apply -auto-approve; $TF destroy -auto-approve -suppress-forget-errors -json-into=events; grep -q change_summary events").isProtected()
			s.wantNothingLeft()
		}
	}
}
