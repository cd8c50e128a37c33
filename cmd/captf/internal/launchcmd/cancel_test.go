//go:build integration

package launchcmd

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
)

type interceptor struct {
	next   http.RoundTripper
	handle func(*http.Request, http.RoundTripper) (*http.Response, error)
}

func (i interceptor) RoundTrip(r *http.Request) (*http.Response, error) { return i.handle(r, i.next) }

// intercept gives the commands only the shipped roles, and passes their requests through handle.
func (t *terminal) intercept(handle func(*http.Request, http.RoundTripper) (*http.Response, error)) {
	roles := kubetest.ManifestRules(t, "launch.yaml")
	config, err := clientcmd.BuildConfigFromFlags("", kubetest.Shared(t).Kubeconfig(t, t.namespace, append(roles["captf-launch"], roles["captf-launch-follow"]...)))
	t.ok(err)
	config.QPS = -1
	config.ContentType = "application/json"
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return interceptor{next, handle} })
	t.env.Connect = func() (kubernetes.Interface, string, error) {
		client, err := kubernetes.NewForConfig(config)
		return client, t.namespace, err
	}
}

func (t *terminal) startPod(job string) {
	t.Helper()
	template := t.jobNamed(job).Spec.Template
	template.Name = job + "-a1b2c"
	_, err := t.client.CoreV1().Pods(t.namespace).Create(t.Context(), &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}, metav1.CreateOptions{})
	t.ok(err)
}

func (t *terminal) isCancelled(job string) bool {
	return t.jobNamed(job).Annotations[jobmark.Cancelled] != ""
}

func (t *terminal) isRevoked(hash string) bool {
	secret, err := t.client.CoreV1().Secrets(t.namespace).Get(t.Context(), approval.SecretName(naming.Suffix(t.object)), metav1.GetOptions{})
	if absent.Is(err) {
		return false
	}
	t.ok(err)
	record, err := approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
	t.ok(err)
	return record.IsUsed(hash)
}

func TestCancelIsStoredBeforeTheSuccessorsPodIsStopped(t *testing.T) {
	term := setUp(t)
	ended := term.begin(term.args("apply", "--approve", someHash)...)
	first := term.evict()
	second := term.job()
	term.startPod(second)
	other := term.colleague()
	stoppedLast := false
	other.intercept(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		if r.Method == http.MethodDelete {
			stoppedLast = term.isCancelled(second) && term.isRevoked(someHash)
		}
		return next.RoundTrip(r)
	})
	other.must(0, "cancel", first)
	if !stoppedLast {
		t.Errorf("the pod was not stopped, or too early\n%s", other.err)
	}
	term.evict() // a drain at the same time changes nothing
	term.code(ended, 3)
	term.says(term.err, "Interrupted (cancelled)", "because it was cancelled", "captf launch plan")
	term.wantJobs(2)
}

func TestCancelLeavesWhatIsSomebodyElses(t *testing.T) {
	term := setUp(t)
	term.must(0, "cancel", "prod", "--note", "run 1")
	term.must(1, "cancel", "prod") // it may be mistyped
	term.must(0, term.args("apply", "--detach", "--approve", someHash, "--note", "run 1")...)
	old := term.evict()
	term.must(0, term.args("apply", "--detach", "--approve", someHash, "--note", "run 12")...)
	current := term.job()
	term.must(0, "cancel", old)
	term.must(0, "cancel", "prod", "--note", "run 1")
	if term.isCancelled(current) || term.isRevoked(someHash) {
		t.Fatalf("the cancel of an old Job has hit the current one\n%s", term.err)
	}
	term.evict()
	term.must(0, term.args("plan", "--detach")...)
	term.must(0, "cancel", term.job())
	if !term.isCancelled(term.job()) || term.isRevoked(someHash) {
		t.Fatalf("the cancel of a plan has missed it, or has ended an approval\n%s", term.err)
	}
	term.must(0, "cancel", "prod", "--note", "run 12")
	if !term.isRevoked(someHash) {
		t.Errorf("the approval of the interrupted apply stands\n%s", term.err)
	}
}

func TestCancelBeforeTheClaimPreventsTheSuccessor(t *testing.T) {
	term := setUp(t)
	ended := term.holdSuccessor("refresh")
	term.colleague().must(0, "cancel", "prod")
	term.ok(term.kubelet.Lock(t.Context(), "", ""))
	term.code(ended, 3)
	term.says(term.err, "because it was cancelled")
	term.wantJobs(1)
}

func TestCancelAfterTheClaimWaitsForTheSuccessor(t *testing.T) {
	term := setUp(t)
	other := term.colleague()
	creating := make(chan struct{})
	proceed := make(chan struct{})
	term.intercept(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/jobs") && len(term.jobs()) == 1 {
			close(creating)
			<-proceed
		}
		return next.RoundTrip(r)
	})
	ended := term.begin(term.args("apply")...)
	term.evict()
	select {
	case <-creating:
	case <-ended:
		t.Fatalf("there is no successor\n%s", term.err)
	}
	cancelled := other.begin("cancel", "prod")
	other.awaitText("about to start the next job")
	close(proceed)
	other.code(cancelled, 0)
	if *term.jobNamed(term.job()).Spec.ActiveDeadlineSeconds != 0 {
		t.Errorf("the successor may get a pod\n%s", other.err)
	}
	term.end(jobtest.End{NoPod: true, Condition: batchv1.JobReasonDeadlineExceeded})
	term.code(ended, 3)
	term.says(term.err, "because it was cancelled")
}

func TestNoSuccessorWhileTheOldPodMayRun(t *testing.T) {
	term := setUp(t)
	// An API server accepts no time of deletion in the past, so its answers are aged instead.
	term.intercept(func(r *http.Request, next http.RoundTripper) (*http.Response, error) {
		response, err := next.RoundTrip(r)
		if err != nil || !strings.HasSuffix(r.URL.Path, "/pods") {
			return response, err
		}
		defer response.Body.Close()
		var list corev1.PodList
		err = json.NewDecoder(response.Body).Decode(&list)
		for i := range list.Items {
			list.Items[i].DeletionTimestamp = new(metav1.NewTime(time.Now().Add(-time.Hour)))
		}
		aged, _ := json.Marshal(list)
		response.Body = io.NopCloser(bytes.NewReader(aged))
		return response, err
	})
	ended := term.begin(term.args("apply", "--approve", someHash)...)
	term.startPod(term.job())
	term.code(ended, 3)
	term.says(term.err, "may still be running", "captf doctor ")
	term.wantJobs(1)
}

func TestCancelOfAStackEndsAnApprovalWhoseApplyHasFailedEarly(t *testing.T) {
	term := setUp(t)
	ended := term.begin(term.args("apply", "--approve", someHash)...)
	term.end(jobtest.Failed)
	term.code(ended, 1)
	term.must(0, "cancel", "prod")
	if !term.isRevoked(someHash) {
		t.Errorf("the approval stands\n%s", term.err)
	}
}

func TestOnlyTheCancelOfARunningApplyEndsItsWait(t *testing.T) {
	term := setUp(t)
	secrets := term.client.CoreV1().Secrets(term.namespace)
	name := approval.SecretName(naming.Suffix(term.object))
	cutOff := map[string]approval.Update{"t.awaited": {Stage: approval.Begun, Wait: approval.Awaited}, "t.other": {Stage: approval.Begun}}
	data := map[string][]byte{approval.DataKey: approval.Encode(approval.Ledger{CutOff: cutOff})}
	_, err := secrets.Create(t.Context(), &corev1.Secret{Name: name, Data: data}, metav1.CreateOptions{})
	term.ok(err)
	for _, tt := range []struct {
		op   string
		want approval.Wait
	}{{"plan", approval.Awaited}, {"apply", approval.GivenUp}} {
		term.must(0, term.args(tt.op, "--detach")...)
		term.must(0, "cancel", "prod")
		term.end(jobtest.End{NoPod: true, Condition: batchv1.JobReasonDeadlineExceeded})
		secret, err := secrets.Get(t.Context(), name, metav1.GetOptions{})
		term.ok(err)
		record, err := approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
		term.ok(err)
		if record.CutOff["t.awaited"].Wait != tt.want || record.CutOff["t.other"].Wait != approval.NotAwaited {
			t.Errorf("after the cancel of a %s: %+v", tt.op, record.CutOff)
		}
	}
}

// stopPod deletes a Job's pod, which stays because no kubelet confirms its end.
func (t *terminal) stopPod(job string, finalizers ...string) {
	t.Helper()
	template := t.jobNamed(job).Spec.Template
	template.Name, template.Finalizers, template.Spec.NodeName = job+"-a1b2c", finalizers, "node"
	pods := t.client.CoreV1().Pods(t.namespace)
	_, err := pods.Create(t.Context(), &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}, metav1.CreateOptions{})
	t.ok(err)
	t.ok(pods.Delete(t.Context(), template.Name, metav1.DeleteOptions{}))
}

// endLeaseGrace dates the leases back by the time for which they count without a Job.
func (t *terminal) endLeaseGrace() {
	t.Helper()
	leases := t.client.CoordinationV1().Leases(t.namespace)
	list, err := leases.List(t.Context(), metav1.ListOptions{})
	t.ok(err)
	for _, l := range list.Items {
		metav1.SetMetaDataAnnotation(&l.ObjectMeta, lease.AnnotationAcquiredAt, time.Now().Add(-lease.Grace).UTC().Format(time.RFC3339Nano))
		_, err := leases.Update(t.Context(), &l, metav1.UpdateOptions{})
		t.ok(err)
	}
}

// e2e/cluster has the real Job controller, which takes its finalizer off the pod of a suspended Job.
func TestCancelEndsAJobThatWouldNotCountTheEndOfItsPod(t *testing.T) {
	begin := func(t *testing.T, finalizers ...string) (*terminal, string) {
		term := setUp(t)
		term.intercept(func(r *http.Request, next http.RoundTripper) (*http.Response, error) { return next.RoundTrip(r) })
		term.must(0, term.args("apply", "--detach")...)
		job := term.job()
		term.stopPod(job, finalizers...)
		return term, job
	}
	t.Run("suspended", func(t *testing.T) {
		term, job := begin(t)
		_, err := term.client.BatchV1().Jobs(term.namespace).Patch(t.Context(), job, types.MergePatchType, []byte(`{"spec":{"suspend":true}}`), metav1.PatchOptions{})
		term.ok(err)
		term.must(0, "cancel", job)
		term.wantJobs(0)

		term.endLeaseGrace() // so that only the pod holds up the next launch
		term.clear()
		ended := term.begin(term.args("apply", "--detach")...)
		term.awaitText(job)
		term.wantJobs(0)
		term.ok(term.client.CoreV1().Pods(term.namespace).Delete(t.Context(), job+"-a1b2c", metav1.DeleteOptions{GracePeriodSeconds: new(int64(0))}))
		term.code(ended, 0)
	})
	t.Run("resumed", func(t *testing.T) {
		term, job := begin(t)
		term.must(0, "cancel", job)
		if deadline := *term.jobNamed(job).Spec.ActiveDeadlineSeconds; deadline != 0 {
			t.Errorf("the Job may start another pod within %d s", deadline)
		}
	})
	t.Run("a second cancel", func(t *testing.T) {
		term, job := begin(t, batchv1.JobTrackingFinalizer)
		before := term.jobNamed(job).Generation
		term.must(0, "cancel", job)
		if term.jobNamed(job).Generation != before {
			t.Error("the Job's spec has changed")
		}
	})
}
