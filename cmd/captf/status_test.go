//go:build integration

package main

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// matches fails the test unless the run succeeded, and printed this pattern, in which a space stands for any number.
func (e ended) matches(t *testing.T, pattern string) {
	t.Helper()
	if e.code != 0 || !regexp.MustCompile(strings.ReplaceAll(pattern, " ", " +")).MatchString(e.out) {
		t.Errorf("exit code %d, want 0 and %q in\n%s%s", e.code, pattern, e.out, e.err)
	}
}

// Two people launch, and a third who may only read asks what has happened.
func TestWhoDidWhat(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	client, namespace := server.Clientset(), server.Namespace(t)
	prod := naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: "prod", Cluster: "prod"}
	person := func() program {
		return program{kubeconfig: server.Kubeconfig(t, namespace, kubetest.ManifestRules(t, "launch.yaml")["captf-launch"])}
	}
	ann, bob := person(), person()
	reader := program{kubeconfig: server.Kubeconfig(t, namespace, rules("secrets get,list; jobs list"))}
	lister := program{kubeconfig: server.Kubeconfig(t, namespace, rules("secrets list; jobs list"))}
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "main.tf"), nil, 0o600))
	start := func(p program, op string, flags ...string) string {
		t.Helper()
		e := p.run(t, append(detached(op, "-f", dir), flags...)...)
		e.want(t, 0)
		return strings.TrimSpace(e.out)
	}
	end := func(job, fields string, serial int) {
		t.Helper()
		e := jobtest.End{Message: `{"version":1,"error":null,` + fields + `}`, Serial: serial}
		check(t, jobtest.Kubelet{Client: client, Object: prod}.Run(t.Context(), job, e))
	}
	const account = `system:serviceaccount:\S+`
	hash := "p2:" + strings.Repeat("ab", 32)

	plan := start(ann, "plan", "--note", "https://ci.example/1\x1b[2J")
	lister.run(t, "status").matches(t, `\nprod plan Running \S+ `+account+` - -`)
	end(plan, `"plan":{"hash":"`+hash+`","create":2}`, 0)
	lister.run(t, "status").matches(t, `\nprod plan Succeeded \(unrecorded\)`)
	bob.run(t, "launch", "attach", plan).want(t, 0)
	lister.run(t, "status").matches(t, `\nprod plan Succeeded \S+ `+account+` - approval`)
	end(start(bob, "apply", "--approve", hash), `"changes":{"add":2}`, 1)
	drift := start(bob, "drift")
	end(drift, `"drift":{"detected":true,"update":1}`, 0)
	ann.run(t, "launch", "attach", drift).want(t, 0)
	lister.run(t, "status").matches(t, `\nprod drift Succeeded \S+ `+account+` found \S+ ago -`)
	destroy := start(ann, "destroy")
	end(destroy, `"changes":{"destroy":2}`, 2)
	ann.run(t, "launch", "attach", destroy).want(t, 0)

	all := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	check(t, client.BatchV1().Jobs(namespace).DeleteCollection(t.Context(), all, metav1.ListOptions{}))
	check(t, client.CoreV1().Secrets(namespace).DeleteCollection(t.Context(), all, metav1.ListOptions{LabelSelector: "!" + history.Label}))
	var stacks []statusView
	lister.run(t, "status", "-o", "json").decode(t, &stacks)
	if len(stacks) != 1 || stacks[0].Destroyed.IsZero() || stacks[0].Last.Job != destroy || stacks[0].Check != nil {
		t.Errorf("got %+v", stacks)
	}
	reader.run(t, "history", "prod").matches(t, `destroy - - \+0 ~0 -2 Succeeded -\n.* drift - - \+0 ~1 -0 .*\n.* apply - p2:abababab \+2 ~0 -0 .*\n.* https://ci.example/1\?\[2J\n$`)
	var runs []runView
	reader.run(t, "history", "tc/prod", "-o", "json").decode(t, &runs)
	if len(runs) != 4 || runs[0].Who != runs[3].Who || runs[1].Who != runs[2].Who || runs[0].Who == runs[1].Who || runs[2].Approved != hash {
		t.Fatalf("got %+v", runs)
	}

	log := history.Log{Text: []byte("one\x1b]0;title\a\ntwo\n"), Omitted: 7}
	_, err := client.CoreV1().Secrets(namespace).Create(t.Context(), &corev1.Secret{ObjectMeta: history.LogMeta(naming.Suffix(prod), runs[2].Run), Data: log.Data()}, metav1.CreateOptions{})
	check(t, err)
	reader.run(t, "logs", "prod", runs[2].ID).want(t, 0, "one?]0;title?\ntwo\n", "the first 7 bytes")
	reader.run(t, "logs", "--suffix", naming.Suffix(prod), runs[2].Job, "-o", "json").want(t, 0, `"omittedBytes": 7`)
	reader.run(t, "logs", "prod").want(t, 1, "run "+runs[0].ID+" has no saved log")
	reader.run(t, "logs", "prod", "").want(t, 1, `no run "" is recorded`)
	reader.run(t, "history", "tc/other").want(t, 1, "no state, run or Job of other")
	ann.run(t, "launch", "plan", "prod", "--note", strings.Repeat("x", history.MaxText+1), "--image", "module", "--dry-run").want(t, 0, "--note is cut to 256 bytes")
}

// A release has left states and Jobs, but no history.
func TestStatusWithoutAHistory(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	p := operator(t, c)
	annotate := func(job *batchv1.Job, key, value string) {
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, key, value)
		_, err := kubetest.Shared(t).Clientset().BatchV1().Jobs(job.Namespace).Patch(t.Context(), job.Name, types.MergePatchType, patch, metav1.PatchOptions{})
		check(t, err)
	}
	put := func(meta metav1.ObjectMeta) {
		_, err := c.Secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: meta}, metav1.CreateOptions{})
		check(t, err)
	}
	c.Put(t, statetest.Gzip([]byte(document(7))))
	p.run(t, "status").matches(t, "tm/worker-0 - no run is recorded")
	annotate(putJob(t, c, naming.Apply, 1, batchv1.JobFailed), launch.AnnotationOutcome, `{"verdict":"Failed","reason":"oom-killed","source":"conditions"}`)
	p.run(t, "status").matches(t, `tm/worker-0 apply Failed \(oom-killed\) \S+ - - apply`)

	asking := putJob(t, c, naming.Apply, 2, "")
	annotate(asking, launch.AnnotationApproval, `{"Await":600000000000}`)
	p.run(t, "status").matches(t, `apply Running \S+ - - -`)
	put(metav1.ObjectMeta{Name: naming.PlanSecret(asking.Name), Labels: map[string]string{naming.LabelPlan: c.Suffix}})
	admin(t).run(t, "status", "-A").matches(t, c.Object.Namespace+` tm/worker-0 apply Running \S+ - - answer`)

	deleted, err := naming.JobName(c.Object, naming.Plan, 3, "h2:x", "")
	check(t, err)
	put(history.LogMeta(c.Suffix, history.Run{UID: "deleted", Job: deleted, Op: naming.Plan}))
	put(history.LogMeta(c.Suffix, history.Run{UID: "refused", Op: naming.Apply})) // of a standalone Job
	listed := p.run(t, "history", "worker-0")
	listed.matches(t, `deleted .* plan - - - Unknown \(job-deleted\)`)
	if strings.Contains(listed.out, "refused") {
		t.Errorf("a run that was refused is listed:\n%s", listed.out)
	}
	p.run(t, "logs", "worker-0", "refused").want(t, 0, "Unknown (not-recorded)")
	damaged, _, err := history.History{}.Encode(c.Object)
	check(t, err)
	damaged.Annotations = nil
	put(damaged)
	p.run(t, "status").want(t, 0, "Running", "the history is damaged")
	p.run(t, "history", "worker-0").want(t, 1, "the history is damaged")
}

// putStacks adds stacks that were applied once, and returns their namespace. Each has a state, a backup, a
// history, a log and a Job.
func putStacks(t testing.TB, n int) string {
	server := kubetest.Shared(t)
	client, namespace := server.Clientset(), server.Namespace(t)
	cl := &cluster{client: client, namespace: namespace, Clients: launch.NewClients(client, namespace)}
	for i := range n {
		o := naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: fmt.Sprint("stack-", i)}
		check(t, jobtest.Kubelet{Client: client, Object: o, Resources: 10}.WriteState(t.Context(), 1, ""))
		set, err := cl.chunks().GatherByName(t.Context(), o)
		check(t, err)
		_, _, err = cl.copies().Take(t.Context(), set)
		check(t, err)
		name, err := naming.JobName(o, naming.Apply, 1, "", "")
		check(t, err)
		job, err := launch.NewJob(launch.Order{Object: o, Name: name, Desired: launch.Desired{Op: naming.Apply}, Template: launch.Template{Image: "m", RunnerImage: "r"}})
		check(t, err)
		job.Annotations[launch.AnnotationOutcome] = `{"verdict":"Succeeded"}`
		job, err = cl.Jobs.Create(t.Context(), job, metav1.CreateOptions{})
		check(t, err)
		run := history.FromJob(job.ObjectMeta, history.End{})
		meta, data, err := history.History{}.With(run).Encode(o)
		check(t, err)
		for _, secret := range []*corev1.Secret{{ObjectMeta: meta, Data: data}, {ObjectMeta: history.LogMeta(naming.Suffix(o), run), Data: history.Log{Text: make([]byte, 4<<10)}.Data()}} {
			_, err = cl.Secrets.Create(t.Context(), secret, metav1.CreateOptions{})
			check(t, err)
		}
	}
	return namespace
}

func TestRequestsOfLists(t *testing.T) {
	t.Parallel()
	const n = 5
	namespace := putStacks(t, n)
	m, client, err := kubetest.NewMortal(kubetest.Shared(t).Config(), 1<<20)
	check(t, err)
	cl := &cluster{client: client, namespace: namespace, Clients: launch.NewClients(client, namespace)}
	m.Before = func(r *http.Request) {
		if strings.Contains(r.URL.Path, "secrets") && !strings.Contains(r.Header.Get("Accept"), "PartialObjectMetadataList") {
			t.Errorf("status reads data: %s", r.URL)
		}
	}
	stacks, err := cl.status(t.Context())
	if err != nil || len(stacks) != n || len(m.Calls()) != 3 {
		t.Errorf("%d stacks, error %v, requests %q", len(stacks), err, m.Calls())
	}

	m.Before = nil
	for _, s := range stacks[:2] { // their backups show that they are lost
		check(t, kubetest.Shared(t).Clientset().CoreV1().Secrets(namespace).Delete(t.Context(), naming.StateSecret(s.Suffix, 0), metav1.DeleteOptions{}))
	}
	states, err := cl.list(t.Context(), true)
	check(t, err)
	requests := m.Calls()[3:]
	if len(requests) != 3+n || states[0].State.Reason != "StateLost" || *states[n-1].State.Summary.Resources != 10 {
		t.Errorf("state ls -o wide has %+v, after the requests %q", states, requests)
	}
}

// BenchmarkStatus compares the lists of captf with kubectl get secrets, in turn, among 1,000 stacks.
func BenchmarkStatus(b *testing.B) {
	namespace, kubeconfig := putStacks(b, 1000), admin(b).kubeconfig
	self, err := os.Executable()
	check(b, err)
	commands := [][]string{{tools.Bin(b, "kubectl"), "get", "secrets"}, {self, "status"}, {self, "state", "ls", "-o", "wide"}}
	took, home := make([]time.Duration, len(commands)), b.TempDir()
	for b.Loop() {
		for i, words := range commands {
			cmd := exec.CommandContext(b.Context(), words[0], append(words[1:], "-n", namespace)...)
			cmd.Env = []string{asProgram + "=1", "HOME=" + home, "KUBECONFIG=" + kubeconfig}
			start := time.Now()
			check(b, cmd.Run())
			took[i] += time.Since(start)
		}
	}
	b.ReportMetric(took[0].Seconds()/float64(b.N), "kubectl-s")
	b.ReportMetric(float64(took[1])/float64(took[0]), "status-ratio")
	b.ReportMetric(float64(took[2])/float64(took[0]), "wide-ratio")
}

func TestStatusAgreesWithTheLauncher(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	client, namespace := server.Clientset(), server.Namespace(t)
	kubelet := jobtest.Kubelet{Client: client, Resources: 1, Object: naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: "prod", Cluster: "prod"}}
	p := program{kubeconfig: server.Kubeconfig(t, namespace, kubetest.ManifestRules(t, "launch.yaml")["captf-launch"])}
	unwatched := func(op string, code int32, fields string) string {
		t.Helper()
		e := p.run(t, detached(op, "--root", "/root")...)
		e.want(t, 0)
		end := jobtest.End{Message: `{"version":1,` + fields + `}`, Serial: 1, Code: code}
		if code != 0 {
			end.Condition = batchv1.JobReasonPodFailurePolicy
		}
		job := strings.TrimSpace(e.out)
		check(t, kubelet.Run(t.Context(), job, end))
		return job
	}
	unwatched("plan", 0, `"error":null,"plan":{"hash":"p3:1","create":1}`)
	p.run(t, "status", "prod").matches(t, `prod plan Succeeded \S+ \S+ - approval\n`)
	p.run(t, "status", "other").want(t, 1, `"other"`)
	p.run(t, "status", "prod", "-A").want(t, 2, "got both")

	unwatched("apply", 1, `"commit":"bbbb","changes":{"add":1},"error":{"kind":"step"}`)
	unwatched("drift", 0, `"error":null,"drift":{"detected":true}`)
	p.run(t, "status").matches(t, `drift Succeeded .* apply bbbb \S+ ago -`)
	unwatched("apply", 0, `"error":null,"commit":"cccc"`)
	p.run(t, "status").matches(t, `WAITS FOR\n`)

	job := unwatched("apply", 4, `"changes":{"add":1},"journal":"j","state":{"saved":"rescued","tooLarge":true},"error":{"kind":"step","reason":"state-write"}`)
	p.run(t, "status").matches(t, `StateUnsaved .* restore \S+ ago cccc `)
	p.run(t, "launch", "recover", "prod").want(t, 4, "StateUnsaved")
	check(t, client.BatchV1().Jobs(namespace).Delete(t.Context(), job, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}))
	p.run(t, "status").matches(t, `StateUnsaved .* apply \S+ ago cccc `)
	p.run(t, "launch", "drift", "prod", "--dry-run").want(t, 0)
}

func TestStatusOfStoppingRefusedAndRecoveringRuns(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	client, namespace := server.Clientset(), server.Namespace(t)
	kubelet := jobtest.Kubelet{Client: client, Resources: 1, Object: naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: "prod", Cluster: "prod"}}
	p := program{kubeconfig: server.Kubeconfig(t, namespace, kubetest.ManifestRules(t, "launch.yaml")["captf-launch"])}
	apply := func() string {
		return strings.TrimSpace(p.run(t, detached("apply", "--root", "/root")...).out)
	}
	check(t, kubelet.Run(t.Context(), apply(), jobtest.End{Serial: 1, Code: 4, Condition: batchv1.JobReasonPodFailurePolicy,
		Message: `{"version":1,"plan":{"hash":"p3:1"},"recovery":{"imported":2,"found":1},"error":{"kind":"plan-changed"}}`}))
	p.run(t, "status").matches(t, `PlanChanged \S+ \S+ - -\n`)
	p.run(t, "doctor", "prod").want(t, 0)
	p.run(t, "history", "prod").want(t, 0, "3 imported")
	p.run(t, "resume", "prod").want(t, 2, "nothing was started", "doctor prod")

	job, err := client.BatchV1().Jobs(namespace).Get(t.Context(), apply(), metav1.GetOptions{})
	check(t, err)
	pod := &corev1.Pod{ObjectMeta: job.Spec.Template.ObjectMeta, Spec: job.Spec.Template.Spec}
	pod.Name = job.Name + "-abcde"
	pod.Spec.NodeName = "node" // so that a delete waits for its kubelet
	pod, err = client.CoreV1().Pods(namespace).Create(t.Context(), pod, metav1.CreateOptions{})
	check(t, err)
	p.run(t, "status").want(t, 0, "Running")
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "runner", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}}}
	_, err = client.CoreV1().Pods(namespace).UpdateStatus(t.Context(), pod, metav1.UpdateOptions{})
	check(t, err)
	p.run(t, "status").want(t, 0, "Pending (ImagePullBackOff)")
	check(t, client.CoreV1().Pods(namespace).Delete(t.Context(), pod.Name, metav1.DeleteOptions{}))
	p.run(t, "status").want(t, 0, "Stopping")
	p.run(t, "doctor", "prod").want(t, 0, "note job     "+job.Name+" is stopping")
}

// detached returns the arguments with which a script starts an operation on the stack prod.
func detached(op string, flags ...string) []string {
	if op == "apply" || op == "destroy" {
		flags = append(flags, "--auto-approve")
	}
	return append([]string{"launch", op, "prod", "--image", "m", "--detach"}, flags...)
}
