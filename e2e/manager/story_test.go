//go:build integration || matrix

package manager

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

func TestMain(m *testing.M) { harness.Main(m) }

// role is the Role that CAPTF gives its Jobs.
var role = []rbacv1.PolicyRule{
	{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "list", "create", "update", "delete"}},
	{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"get", "create", "update"}},
	{APIGroups: []string{"events.k8s.io"}, Resources: []string{"events"}, Verbs: []string{"create"}},
}

const joinToken = "abcdef.0123456789abcdef"

// bootstrapData returns the variable of that name, which changes with each renewal of its token.
func bootstrapData(renewals int) string {
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "#cloud-config\nruncmd:\n- kubeadm join --token %s%d\n", joinToken, renewals))
}

// maxJobs is how many Jobs a story may take to come to rest.
const maxJobs = 6

// story is an object of CAPTF, its manager, and the person who looks after it.
type story struct {
	*harness.Fixture
	manager
	t    *testing.T
	kube *harness.Kubernetes

	module   string // the folder that a rendered root calls, if there is one
	jobs     int
	outcome  harness.Outcome // of the last Job
	approved []string        // the hashes that the person has approved
	calls    []string        // that have changed files, such as "create a"
}

// each tells a story with each of these setups, or with one of them under -short.
func each(t *testing.T, choices []setup, tell func(*story)) {
	t.Parallel()
	for _, setup := range tools.Sample(t, choices) {
		t.Run(setup.String(), func(t *testing.T) {
			t.Parallel()
			runtimes := tools.Runtimes(t)
			tell(newStory(t, runtimes[slices.Index(setups, setup)%len(runtimes)], setup))
		})
	}
}

func newStory(t *testing.T, runtime tools.Runtime, setup setup) *story {
	f, k := harness.ClusterFixture(t, runtime)
	k.Kubeconfig = k.Server.Kubeconfig(t, k.Object.Namespace, role)
	f.Env = append(f.Env, "PROBE_LEDGER="+filepath.Join(f.Dir, "ledger"))
	s := &story{Fixture: f, setup: setup, t: t, kube: k}
	program := filepath.Join(f.Dir, "runner") // the name selects the dialect
	s.must(os.Symlink(f.Binary, program))
	f.Binary = program
	return s
}

func (s *story) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// edit gives the object other inputs.
func (s *story) edit(root ...string) {
	text := strings.Join(root, "\n")
	s.Write(s.t, "main.tf", text)
	s.setInputs(fmt.Sprintf("h2:%x", sha256.Sum256([]byte(text))))
}

func (s *story) flags(j job) []string {
	s.jobs++
	flags := []string{"--image=example", "--lock-timeout=5m0s", "--stop-timeout=9m30s"}
	add := func(name, value string) {
		if value != "" {
			flags = append(flags, "--"+name+"="+value)
		}
	}
	add("force-unlock", s.kube.Holder(s.t))
	if o := s.kube.Object; !s.silent {
		add("job-name", fmt.Sprintf("captf-c-%s-%s-a%d-abcdef", o.Name, j.op, s.jobs))
		add("event-object", fmt.Sprintf("infrastructure.cluster.x-k8s.io/v1alpha1/%s/%s/%s/uid", o.Kind, o.Namespace, o.Name))
	}
	add("module", s.module)
	if j.op == "apply" && s.kube.Object.Kind == naming.Cluster {
		add("guard-deletes", "true")
		add("inputs-hash", s.inputs)
		add("allow-deletes-hash", j.allowDeletes)
		add("expect-plan", j.expectPlan)
	}
	if j.op == "plan" || j.expectPlan != "" || (j.op == "apply" && s.newer) {
		add("plan-key-file", s.PlanKey(s.t))
	}
	return flags
}

func (s *story) hasState() bool { return s.kube.State(s.t) != nil }

func (s *story) run(j job) {
	s.t.Helper()
	isGated := s.manual && s.hasState()
	s.end(j, isGated, s.Run(s.t, j.op, s.flags(j)...))
}

// end books a Job, and checks that it has done nothing that needs an approval without one.
func (s *story) end(j job, isGated bool, o harness.Outcome) {
	s.t.Helper()
	s.outcome = o
	s.t.Logf("Job %d, %+v: exit %d: %s", s.jobs, j, o.Code, o.Raw)
	s.must(s.book(j, o.Code == 0, o.Raw, s.hasState()))
	if all := o.String(); strings.Contains(all, joinToken) || strings.Contains(all, bootstrapData(0)) {
		s.t.Errorf("the Job shows bootstrap data:\n%s", all)
	}

	ledger := filepath.Join(s.Dir, "ledger")
	text, _ := os.ReadFile(ledger) // there is none before the first call
	harness.Overwrite(s.t, ledger, "")
	isApproved := j.op == "destroy" || slices.Contains(s.approved, j.expectPlan)
	for line := range strings.Lines(strings.ReplaceAll(string(text), s.Files+"/", "")) {
		isGuarded := strings.HasPrefix(line, "delete") && j.allowDeletes != s.inputs
		if (isGated || isGuarded) && !isApproved {
			s.t.Errorf("without an approval: %s", line)
		}
		s.calls = append(s.calls, strings.TrimSpace(line))
	}
}

// rest runs Jobs until none follows, or until a retry repeats a question.
func (s *story) rest() wait {
	s.t.Helper()
	var asked bool
	for range maxJobs {
		j, follows := s.next(s.hasState())
		if !follows {
			return s.waits
		}
		s.run(j)
		e := s.last.Error
		asks := e != nil && e.Kind == "step" && strings.Contains(e.Tail, "captf state recover")
		if asks && asked {
			return answer
		}
		asked = asks
	}
	if _, follows := s.next(s.hasState()); follows {
		s.t.Fatalf("no rest after %d Jobs\n%s", maxJobs, s.outcome)
	}
	return s.waits
}

// waitsFor checks where the story comes to rest, and that the person is shown these texts.
func (s *story) waitsFor(want wait, texts ...string) {
	s.t.Helper()
	if got := s.rest(); got != want {
		s.t.Fatalf("the object waits for %q, want %q\n%s", got, want, s.outcome)
	}
	for _, text := range texts {
		if !strings.Contains(s.shown(), text) {
			s.t.Errorf("the person is not shown %q, but: %s", text, s.shown())
		}
	}
}

// approve lets the person agree to a plan that shows these texts.
func (s *story) approve(texts ...string) {
	s.t.Helper()
	want := approvalOfPlan
	if !s.newer && !s.manual {
		want = annotation
	}
	s.waitsFor(want, texts...)
	if want == approvalOfPlan {
		s.approved = append(s.approved, s.last.Plan.Hash)
	}
	s.agree()
}

// review is approve for a plan without deletes, which waits only under the policy Manual.
func (s *story) review(texts ...string) {
	s.t.Helper()
	if s.manual {
		s.approve(texts...)
	}
}

// finish checks that the apply ends without a person, and leaves no lock. calls are all since the last finish.
func (s *story) finish(calls ...string) {
	s.t.Helper()
	s.waitsFor(nothing)
	if slices.Sort(s.calls); !slices.Equal(s.calls, calls) {
		s.t.Errorf("the calls are %q, want %q", s.calls, calls)
	}
	s.calls = nil
	harness.WantFree(s.t, s.Fixture, s.outcome)
}

// interrupt starts the next apply, and sends its pod a signal once await has returned.
func (s *story) interrupt(signal syscall.Signal, await func(*harness.Live)) {
	s.t.Helper()
	isGated := s.manual && s.hasState()
	j, follows := s.next(s.hasState())
	if !follows || j.op != "apply" {
		s.t.Fatalf("the next Job is %+v", j)
	}
	l := s.Start(s.t, j.op, s.flags(j)...)
	await(l)
	if signal == syscall.SIGKILL {
		l.KillPod(s.t)
	} else {
		l.Signal(s.t, signal)
	}
	s.end(j, isGated, l.Finish(s.t))
}

var printedCommand = regexp.MustCompile("`captf (state recover .*?)( --import .*?| --dismiss .*?)?`")

// reply runs the command that the person is shown, with these flags in place of its answer, if there are any.
func (s *story) reply(flags ...string) {
	s.t.Helper()
	printed := printedCommand.FindStringSubmatch(s.shown())
	if printed == nil {
		s.t.Fatalf("the person is shown no whole command: %s", s.shown())
	}
	s.captf(printed[1] + " " + cmp.Or(strings.Join(flags, " "), printed[2]))
}

// captf runs that command in a shell, as an administrator.
func (s *story) captf(arguments string) {
	s.t.Helper()
	all := []string{"*"}
	cmd := exec.Command("/bin/sh", "-c", `"$0" `+arguments, tools.Build(s.t, "./cmd/captf"))
	cmd.Env = []string{"KUBECONFIG=" + s.kube.Server.Kubeconfig(s.t, s.kube.Object.Namespace, []rbacv1.PolicyRule{{APIGroups: all, Resources: all, Verbs: all}})}
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// approvals returns the record of approvals, and how many Secrets they have.
func (s *story) approvals() (record approval.Ledger, secrets int) {
	list, err := s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).List(s.t.Context(), metav1.ListOptions{LabelSelector: approval.Label})
	s.must(err)
	for _, secret := range list.Items {
		if secret.Name == approval.SecretName(s.kube.Suffix) {
			record, err = approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
			s.must(err)
		}
	}
	return record, len(list.Items)
}

// isUpdating reports whether the record has an update that has begun.
func (s *story) isUpdating(at string) bool {
	record, _ := s.approvals()
	return record.CutOff[at].Stage == approval.Begun
}
