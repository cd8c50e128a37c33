//go:build integration

package launchcmd

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/test/jobtest"
)

var (
	// evicted leaves no evidence but the condition of the Job.
	evicted  = jobtest.End{Code: 3, Disrupted: true, NoPod: true, Condition: batchv1.JobReasonPodFailurePolicy}
	someHash = "p3:" + strings.Repeat("a", 64)
)

func (t *terminal) ok(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// colleague returns another terminal for the same stack.
func (t *terminal) colleague() *terminal {
	other := &terminal{T: t.T, client: t.client, namespace: t.namespace, object: t.object, kubelet: t.kubelet, env: t.env, dir: t.dir}
	other.env.Interrupts = nil
	other.clear()
	return other
}

func (t *terminal) jobNamed(name string) *batchv1.Job {
	t.Helper()
	job, err := t.client.BatchV1().Jobs(t.namespace).Get(t.Context(), name, metav1.GetOptions{})
	t.ok(err)
	return job
}

// mounted waits until the active Job owns its root, as it does long before a real pod starts.
func (t *terminal) mounted() *corev1.Secret {
	t.Helper()
	var config *corev1.Secret
	t.await("config Secret", func() bool {
		var err error
		config, err = t.client.CoreV1().Secrets(t.namespace).Get(t.Context(), t.job()+"-config", metav1.GetOptions{})
		return err == nil && len(config.OwnerReferences) > 0
	})
	return config
}

func (t *terminal) evict() string {
	t.Helper()
	t.mounted()
	return t.end(evicted)
}

func (t *terminal) wantJobs(n int) {
	t.Helper()
	if len(t.jobs()) != n {
		t.Errorf("%d Jobs, want %d\n%s", len(t.jobs()), n, t.err)
	}
}

func TestAnotherWatcherRepeatsTheJobAndKeepsCounting(t *testing.T) {
	term := setUp(t)
	term.write("main.tf.json", `{"variable":{"size":{}}}`)
	patch := term.write("patch.yaml", "spec: {template: {spec: {nodeSelector: {pool: spot}}}}")
	ended := term.begin(term.args("apply", "--approve", someHash, "--var", "size=2", "--note", "run 7", "--job-patch", patch, "--memory", "1Gi", "--retries", "2")...)
	files := term.mounted().Data
	term.write("main.tf.json", "{}")
	first := term.jobNamed(term.evict())
	term.awaitText("job " + term.job() + " is created")
	term.interrupts <- os.Interrupt
	term.code(ended, 3)
	term.says(term.err, "was evicted", "retry 1 of 2")

	other := term.colleague()
	ended = other.begin("attach", "prod")
	other.awaitText("has no pod yet")
	other.evict()
	if diff := cmp.Diff(files, other.mounted().Data); diff != "" {
		t.Errorf("files (-first +third):\n%s", diff)
	}
	third := other.jobNamed(other.evict())
	other.code(ended, 3)
	other.says(other.err, "retry 2 of 2", "used up --retries 2", "--approve "+someHash)
	other.wantJobs(3)
	describe := func(job *batchv1.Job) string {
		spec, _ := json.MarshalIndent(job.Spec.Template.Spec, "", " ")
		return strings.ReplaceAll(string(spec), job.Name, "JOB") + job.Annotations[jobmark.Note]
	}
	if diff := cmp.Diff(describe(first), describe(third)); diff != "" {
		t.Errorf("pod (-first +third):\n%s", diff)
	}
}

func TestManyWatchersStartOneSuccessor(t *testing.T) {
	for _, op := range []string{"apply", "plan", "drift", "refresh"} {
		t.Run(op, func(t *testing.T) {
			term := setUp(t)
			term.must(0, term.args(op, "--detach")...)
			watchers := map[*terminal]<-chan int{}
			for range 3 {
				w := term.colleague()
				watchers[w] = w.begin("attach", term.job())
				w.awaitText("has no pod yet")
			}
			first := term.evict()
			term.end(jobtest.Succeeded)
			for w, ended := range watchers {
				w.code(ended, 0)
			}
			term.must(0, "attach", first)
			term.wantJobs(2)
		})
	}
}

func TestSuccessorHasTheCommitAndTheProviders(t *testing.T) {
	term := setUp(t)
	ended := term.begin("apply", "prod", "--image", "module", "--root", "git::https://127.0.0.1/infra?ref=main")
	commit := strings.Repeat("c", 40)
	record, _ := json.Marshal(handover.Facts{Commit: commit, Providers: map[string]string{"example.test/a/b": "1.2.3"}})
	_, err := term.client.CoreV1().Secrets(term.namespace).Create(t.Context(), &corev1.Secret{
		Name: handover.SecretName(term.job()), OwnerReferences: term.mounted().OwnerReferences,
		Data: map[string][]byte{handover.DataKey: record},
	}, metav1.CreateOptions{})
	term.ok(err)
	term.evict()
	term.evict() // before its runner has recorded anything
	runner := term.jobNamed(term.end(jobtest.Succeeded)).Spec.Template.Spec.Containers[0].String()
	term.code(ended, 0)
	if !strings.Contains(runner, "ref="+commit) || !strings.Contains(runner, "example.test/a/b=1.2.3") {
		t.Errorf("the third Job runs %s", runner)
	}
}

func TestNoSuccessor(t *testing.T) {
	changed := func(change func(*jobtest.End)) jobtest.End {
		end := evicted
		change(&end)
		return end
	}
	failedInDrain := jobtest.Failed
	failedInDrain.Disrupted = true
	for why, tt := range map[string]struct {
		command string
		end     jobtest.End
		code    int
	}{
		"reports no eviction":             {"apply", changed(func(e *jobtest.End) { e.Disrupted = false }), 3},
		"has reached its deadline":        {"apply", jobtest.End{Code: 137, Disrupted: true, Condition: batchv1.JobReasonDeadlineExceeded}, 3},
		"Raise --memory":                  {"apply", jobtest.End{Code: 137, Disrupted: true, Reason: "OOMKilled", Condition: evicted.Condition}, 1},
		"Remove the cause":                {"apply", failedInDrain, 1},
		"exec is never repeated":          {"exec -- state list", evicted, 3},
		"--retries 0":                     {"apply --retries 0", evicted, 3},
		"could replace an object twice":   {"apply --replace a.b", evicted, 3},
		"commit of its root is not known": {"apply --root git::https://127.0.0.1/infra?ref=main", evicted, 3},
		"has not recorded whether":        {"apply", changed(func(e *jobtest.End) { e.Serial = 1 }), 3},
	} {
		t.Run(why, func(t *testing.T) {
			term := setUp(t)
			words := strings.Fields(tt.command)
			ended := term.begin(slices.Insert(words, 1, "prod", "--image", "module")...)
			term.mounted()
			term.end(tt.end)
			term.code(ended, tt.code)
			term.says(term.err, why, "-> captf launch ")
			term.wantJobs(1)
		})
	}
}

func TestAttachStartsNoSuccessorOfAJobThatHadEnded(t *testing.T) {
	term := setUp(t)
	term.must(0, term.args("apply", "--detach")...)
	term.must(3, "attach", term.evict())
	term.says(term.err, "evicted", "had ended before")
	term.wantJobs(1)
}

// holdSuccessor starts a launch whose first Job is evicted, and whose successor waits until the lock is released.
func (t *terminal) holdSuccessor(op string) (ended <-chan int) {
	t.Helper()
	ended = t.begin(t.args(op, "--wait-for-lock")...)
	t.mounted()
	t.ok(t.kubelet.Lock(t.Context(), "lock-1", "somebody@laptop"))
	t.evict()
	t.awaitText("waiting for the lock")
	return ended
}

func TestNoSuccessorAfterALaterApply(t *testing.T) {
	term := setUp(t)
	ended := term.holdSuccessor("refresh")
	other := term.colleague()
	other.must(0, other.args("apply", "--detach")...)
	later := other.end(applied())
	term.code(ended, 3)
	term.says(term.err, "the later job "+later)
	term.wantJobs(2)
}

func TestNoSuccessorAfterASignal(t *testing.T) {
	term := setUp(t)
	ended := term.holdSuccessor("refresh")
	term.interrupts <- os.Interrupt
	term.code(ended, 3)
	term.says(term.err, "this command was interrupted")
	term.wantJobs(1)
}

func TestOnlyAnExecThatEditsHoldsBackASuccessor(t *testing.T) {
	for command, code := range map[string]int{"state list": 0, "state rm a.b": 3} {
		t.Run(command, func(t *testing.T) {
			term := setUp(t)
			ended := term.holdSuccessor("refresh")
			other := term.colleague()
			other.must(0, other.args("exec", strings.Fields("--detach -- "+command)...)...)
			other.end(jobtest.Succeeded)
			if code == 0 {
				term.end(jobtest.Succeeded)
			}
			term.code(ended, code)
		})
	}
}

func TestLaunchGoesOnIfANodeRefusesThePod(t *testing.T) {
	rejected := func(reason string, serial int) jobtest.End {
		return jobtest.End{Rejected: reason, Serial: serial, Condition: batchv1.JobReasonBackoffLimitExceeded}
	}
	term := setUp(t)
	apply := func(code int, ends ...jobtest.End) {
		t.Helper()
		ended := term.begin("apply", "prod", "--image", "module", "--root", "git::https://127.0.0.1/infra?ref=main")
		for _, end := range ends {
			term.mounted()
			term.end(end)
		}
		term.code(ended, code)
	}
	apply(0, rejected("OutOfcpu", 0), rejected("NodeShutdown", 0), rejected("Evicted", 0), jobtest.Succeeded)
	term.says(term.err, "was refused by its node", "retry 3 of 3")
	apply(0, rejected("VolumeAttachmentLimitExceeded", 0), jobtest.Succeeded)
	apply(1, rejected("SysctlForbidden", 0)) // the next node would do the same
	apply(3, rejected("OutOfcpu", 2))        // it had run before its kubelet restarted
}

func TestSpotIsRememberedWithItsGrace(t *testing.T) {
	term := setUp(t)
	for _, tt := range []struct {
		flags       string
		grace       int64
		annotations int
	}{
		{"--grace 5m", 300, 2}, {"--spot", 90, 0}, {"", 90, 0}, {"--spot --grace 45s", 45, 0}, {"", 45, 0}, {"--spot=false", 600, 2}, {"", 600, 2},
	} {
		ended := term.begin(term.args("apply", strings.Fields(tt.flags)...)...)
		term.evict()
		pod := term.jobNamed(term.end(jobtest.Succeeded)).Spec.Template
		term.code(ended, 0)
		if *pod.Spec.TerminationGracePeriodSeconds != tt.grace || len(pod.Annotations) != tt.annotations {
			t.Errorf("%+v: the pod has %d s and the annotations %v", tt, *pod.Spec.TerminationGracePeriodSeconds, pod.Annotations)
		}
	}
}
