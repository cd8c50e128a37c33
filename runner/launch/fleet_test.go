//go:build integration

package launch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/launch/internal/reader"
	"github.com/captf/captf-runner/runner/naming"
)

// watching is a launcher with a watch whose events a test can hold back.
type watching struct {
	*Launcher
	requests *kubetest.Mortal // all but those of the watch
	woken    chan string
	held     map[string]*sync.RWMutex // by resource
}

// watch gives the object a new launcher, which watches.
func (m *managed) watch() *watching { return m.watchFor(time.Minute) }

func (f *fixture) watchFor(patience time.Duration) *watching {
	return f.watchWith(reader.Timing{Patience: patience, Lifetime: time.Hour})
}

func (f *fixture) watchWith(timing reader.Timing) *watching {
	f.Helper()
	requests, client := newMortal(f, 1<<20, false)
	w := &watching{
		Launcher: &Launcher{Clients: NewClients(client, f.object.id.Namespace), Now: f.launcher.Now}, requests: requests,
		woken: make(chan string, 100), held: map[string]*sync.RWMutex{"jobs": {}, "pods": {}, "secrets": {}},
	}
	config := kubetest.Shared(f).Config()
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return delayed{next, w.held} })
	f.must(w.Launcher.watch(f.Context(), config, func(o corev1.ObjectReference) {
		select {
		case w.woken <- o.Name:
		default: // the test does not listen
		}
	}, timing))
	f.launcher = w.Launcher
	return w
}

type delayed struct {
	next http.RoundTripper
	held map[string]*sync.RWMutex
}

func (d delayed) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := d.next.RoundTrip(r)
	if err == nil && r.URL.Query().Has("watch") {
		answer.Body = heldBody{answer.Body, d.held[r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]]}
	}
	return answer, err
}

type heldBody struct {
	io.ReadCloser
	held *sync.RWMutex
}

func (b heldBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.held.RLock()
	defer b.held.RUnlock()
	return n, err
}

// hold keeps back the events of a resource, until release is called or the test ends.
func (w *watching) hold(t testing.TB, resource string) (release func()) {
	w.held[resource].Lock()
	release = sync.OnceFunc(w.held[resource].Unlock)
	t.Cleanup(release)
	return release
}

// catchUp waits until the watch shows the object's Jobs and pods, and every Secret, as they are.
func (m *managed) catchUp() {
	m.Helper()
	ctx, clients := m.Context(), NewClients(m.client, m.object.id.Namespace)
	readers := reader.NewSession(clients.forReader(), m.launcher.watching(), m.object.id).Readers()
	watched, live := readers[0], readers[1]
	secrets, err := clients.Secrets.List(ctx, metav1.ListOptions{})
	m.must(err)
	for _, secret := range secrets.Items {
		_, err := watched.Clients().Secrets.Get(ctx, secret.Name, metav1.GetOptions{}) // no later list is older
		m.must(err)
	}
	m.must(wait.PollUntilContextTimeout(ctx, 5*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		return versions(watched.Jobs(ctx)) == versions(live.Jobs(ctx)) && versions(watched.Pods(ctx)) == versions(live.Pods(ctx)) &&
			(len(secrets.Items) == 0 || watched.RequireSecret(ctx, secrets.Items[0].Name) == nil), nil
	}))
}

func versions[T metav1.Object](list []T, err error) string {
	var all []string
	for _, o := range list {
		all = append(all, o.GetResourceVersion())
	}
	return fmt.Sprint(all, err)
}

// awaitWake waits until the launcher asks for a pass over this object.
func (w *watching) awaitWake(t testing.TB, name string) {
	t.Helper()
	for limit := time.After(time.Minute); ; {
		select {
		case woken := <-w.woken:
			if woken == name {
				return
			}
		case <-limit:
			t.Fatalf("%s is not woken", name)
		}
	}
}

// sibling returns another object in the namespace, with the same launcher.
func (m *managed) sibling(name string) *managed {
	s := &managed{fixture: newFixture(m.TB, m.client, m.object.id.Namespace, name), spec: m.spec}
	s.object.id.Kind, s.object.id.Cluster = m.object.id.Kind, ""
	s.kubelet.Object, s.kubelet.Resources, s.launcher = s.object.id, 1, m.launcher
	s.spec.Owner.Name, s.spec.Owner.UID = name, s.object.uid
	return s
}

// elsewhere returns the same object under a launcher of its own, which does not watch.
func (m *managed) elsewhere() *managed {
	other := m.sibling(m.object.id.Name)
	other.launcher, other.serial = &Launcher{Clients: NewClients(m.client, m.object.id.Namespace)}, m.serial
	return other
}

// since returns the requests after the first n, and how many of them are lists.
func since(m *kubetest.Mortal, n int) (requests []string, lists int) {
	requests = brieflyAll(m.Calls()[n:])
	for i, r := range requests {
		if words := strings.Fields(r); len(words) == 2 && words[0] == "GET" {
			requests[i] = "LIST " + words[1]
			lists++
		}
	}
	return requests, lists
}

// wholeApply starts an apply, looks at it while it runs, and books it.
func (m *managed) wholeApply(catchUp func()) {
	m.Helper()
	name := m.comesTo(ReasonDue).Created
	m.comesTo(ReasonRunning)
	job, err := m.client.BatchV1().Jobs(m.object.id.Namespace).Get(m.Context(), name, metav1.GetOptions{})
	m.must(err)
	m.end(job, jobtest.Succeeded)
	catchUp()
	m.comesTo(ReasonDone)
}

func TestRequestsOfWholeApplies(t *testing.T) {
	t.Run("with a watch", func(t *testing.T) {
		m := manage(t)
		w := m.watch()
		w.MaxRunning = 10
		m.wholeApply(m.catchUp)
		want := []string{
			"POST leases",                                                                                                                                                        // the witness
			"GET leases lock", "GET secrets tfstate", "POST whoami", "LIST limitranges", "POST leases", "POST secrets", "POST jobs", "PATCH secrets w0e946", "PATCH jobs w0e946", // the start
			"GET leases lock", "PATCH jobs w0e946", // the outcome
			"GET secrets tfstate", "GET secrets tfstate", "PATCH secrets tfstate", "PATCH leases lock", "PATCH secrets tfstate", // the state
			"GET secrets state", "POST secrets", "POST events", "POST events", // its backup
			"GET secrets w0e946", "POST secrets", "GET secrets applied", // the applied root
			"GET leases run", "DELETE leases run", "POST secrets", "PATCH jobs w0e946", // the Secret is the history
			"GET leases lock", "GET secrets tfstate", // nothing more is due
		}
		got, _ := since(w.requests, 0)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("the first apply (-want +got)\n%s", diff)
		}
		m.inputs("b")
		m.wholeApply(m.catchUp)
		if later, lists := since(w.requests, len(got)); len(later) != 48 || lists != 2 {
			t.Errorf("the second apply takes %d requests, %d of them lists: %q", len(later), lists, later)
		}
	})
	t.Run("without", func(t *testing.T) {
		m := manage(t)
		requests, client := newMortal(t, 1<<20, false)
		m.launcher = &Launcher{Clients: NewClients(client, m.object.id.Namespace), MaxRunning: 10}
		m.wholeApply(func() {})
		if got, lists := since(requests, 0); len(got) != 52 || lists != 20 {
			t.Errorf("the first apply takes %d requests, %d of them lists: %q", len(got), lists, got)
		}
	})
}

func TestWaitingObjectsAreCalledInOrder(t *testing.T) {
	m := manage(t)
	w := m.watch()
	w.MaxRunning = 1
	now := time.Now()
	w.Now = func() time.Time { return now } // no turn runs out
	job := m.starts(naming.Apply)
	paused, older, newer := m.sibling("paused"), m.sibling("older"), m.sibling("newer")
	paused.comesTo(ReasonTooManyJobs) // the first pass also creates the witness
	before := len(w.requests.Calls())
	paused.comesTo(ReasonTooManyJobs)
	if got, _ := since(w.requests, before); !slices.Equal(got, []string{"GET leases lock", "GET secrets tfstate"}) {
		t.Errorf("a waiting object makes the requests %q", got)
	}
	older.comesTo(ReasonTooManyJobs)
	newer.comesTo(ReasonTooManyJobs)
	paused.spec.Schedule.Paused = true
	paused.comesTo(ReasonPaused)

	m.end(job, jobtest.Failed)
	w.awaitWake(t, "older")
	newer.comesTo(ReasonTooManyJobs)
	job = older.starts(naming.Apply)
	m.must(w.Clients.Jobs.Delete(t.Context(), job.Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}))
	w.awaitWake(t, "newer")
	newer.starts(naming.Apply)
}

func TestCopyOfALauncherIsOnItsOwn(t *testing.T) {
	m, there := manage(t), setUp(t)
	m.watch().MaxRunning = 1
	m.starts(naming.Apply)
	m.sibling("waits").comesTo(ReasonTooManyJobs)
	copied := *m.launcher
	copied.Clients, there.launcher = there.launcher.Clients, &copied
	there.start()
}

func TestMaxRunningHoldsForManyWorkers(t *testing.T) {
	for _, watches := range []bool{false, true} {
		t.Run(fmt.Sprint("watch=", watches), func(t *testing.T) {
			m := manage(t)
			if watches {
				m.watch()
			}
			m.launcher.MaxRunning = 3
			var workers sync.WaitGroup
			for i := range 12 {
				workers.Go(func() {
					if _, err := m.launcher.Reconcile(t.Context(), m.sibling(fmt.Sprint("w", i)).spec); err != nil {
						t.Error(err)
					}
				})
			}
			workers.Wait()
			jobs, err := m.launcher.Clients.Jobs.List(t.Context(), metav1.ListOptions{})
			if err != nil || len(jobs.Items) != 3 {
				t.Errorf("%d Jobs, error %v, want 3", len(jobs.Items), err)
			}
		})
	}
}

// The Secret appears before the pass, but its event only after the pass has decided to start.
func TestSecretThatTheWatchHasNotShownYet(t *testing.T) {
	for name, tt := range map[string]struct {
		secret func(suffix string) metav1.ObjectMeta
		want   string
	}{
		"stray": {func(suffix string) metav1.ObjectMeta {
			return metav1.ObjectMeta{Name: "copy-by-hand", Labels: naming.StateSelector(suffix)}
		}, "StateInconsistent"},
		"rescue set": {func(suffix string) metav1.ObjectMeta {
			return metav1.ObjectMeta{Name: naming.RescueSecret(suffix, 1, 0), Labels: map[string]string{naming.LabelRescue: "true"}}
		}, "StateLost"},
	} {
		for _, stalled := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " stalled=", stalled), func(t *testing.T) {
				m := manage(t)
				w := m.watchFor(map[bool]time.Duration{false: time.Minute, true: time.Millisecond}[stalled])
				release := w.hold(t, "secrets")
				_, err := w.Clients.Secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: tt.secret(naming.Suffix(m.object.id))}, metav1.CreateOptions{})
				m.must(err)
				w.requests.Before = func(r *http.Request) {
					if r.Method == http.MethodPost && !stalled {
						release()
					}
				}
				m.comesTo(tt.want)
				if left := slices.Concat(m.secrets(LabelConfig), m.leases("captf.io/lease")); len(left) > 0 || len(m.jobs()) > 0 {
					t.Errorf("%d Jobs, and %v is left", len(m.jobs()), left)
				}
			})
		}
	}
}

// The watch falls behind during the start, while another object waits for the only slot.
func TestStartBehindASlowWatch(t *testing.T) {
	for _, reverted := range []bool{false, true} {
		t.Run(fmt.Sprint("reverted=", reverted), func(t *testing.T) {
			m := applied(t)
			w := m.watchFor(100 * time.Millisecond)
			w.MaxRunning = 1
			m.catchUp()
			w.hold(t, "secrets")
			waits := sync.OnceFunc(func() {
				reserved, err := w.memory().slots.Reserve(t.Context(), naming.Object{Name: "next"}, corev1.ObjectReference{}, "next")
				if reserved || err != nil {
					t.Errorf("the other object has a slot: %v, error %v", reserved, err)
				}
			})
			w.requests.Before = func(r *http.Request) {
				if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/secrets") {
					waits()
				}
				if r.Method == http.MethodDelete && reverted { // the start is called off, and so is its repetition
					w.Policy = func(context.Context, Order) error { return errors.New("no") }
				}
			}
			m.inputs("b")
			if !reverted {
				m.starts(naming.Apply)
				return
			}
			m.comesTo(ReasonPolicy)
			m.inputs("a")
			m.comesTo(ReasonDone)
		})
	}
}

func TestJobThatTheWatchHasNotShownYet(t *testing.T) {
	m := manage(t)
	m.watch().hold(t, "jobs")
	other := m.elsewhere()
	other.run(naming.Apply, jobtest.Failed)
	other.comesTo(ReasonBackingOff)
	m.inputs("b")
	m.comesTo(ReasonOtherJobAppeared)
	if left := m.leases("captf.io/lease"); len(left) > 0 {
		t.Errorf("the next Job has to wait for %v", left)
	}
}

// The pass that books a run deletes an old Job, and the next one starts at once.
func TestJobThatTheWatchStillShows(t *testing.T) {
	m := manage(t)
	w := m.watch()
	w.Keep = minKeep
	for i := range minKeep + 1 {
		m.inputs(fmt.Sprint(i))
		m.run(naming.Apply, jobtest.Succeeded)
		m.catchUp()
	}
	w.requests.Before = func(r *http.Request) {
		if r.Method == http.MethodDelete && strings.Contains(r.URL.Path, "/jobs/") {
			m.catchUp()
			w.hold(t, "jobs")
		}
	}
	m.inputs("last")
	m.starts(naming.Apply)
}

func TestPodThatTheWatchHasNotShownYet(t *testing.T) {
	m := manage(t)
	w := m.watch()
	w.hold(t, "pods")
	m.run(naming.Apply, jobtest.Succeeded)
	w.awaitWake(t, m.object.id.Name) // the Job has appeared,
	w.awaitWake(t, m.object.id.Name) // and finished
	if got := m.comesTo(ReasonDone).Booked[0].Outcome; got.Source != SourcePod || got.Result == nil {
		t.Errorf("the result is lost: %+v", got)
	}
}

// The watch shows no Job and so nothing to destroy, but an apply is under way.
func TestCleanupIsNotLeftToTheWatch(t *testing.T) {
	m := manage(t)
	m.watch().hold(t, "jobs")
	m.elsewhere().starts(naming.Apply)
	m.spec.Schedule.Deleting = true
	m.comesTo(ReasonRunning)
}

// The watch on Jobs stays open and delivers nothing, as behind a proxy that has lost its backend.
func TestStalledWatchIsNotTrustedForEver(t *testing.T) {
	m := manage(t)
	w := m.watchWith(reader.Timing{Patience: time.Minute, Lifetime: time.Second})
	job := m.starts(naming.Apply)
	m.catchUp()
	w.hold(t, "jobs")
	m.end(job, jobtest.Succeeded)
	err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, 20*time.Second, true, func(ctx context.Context) (bool, error) {
		status, err := w.Reconcile(ctx, m.spec)
		return status.Decision.Reason == ReasonDone, err
	})
	if err != nil {
		t.Errorf("the finished Job still counts as running: %v", err)
	}
}

func TestWatchNeedsItsRights(t *testing.T) {
	m := manage(t)
	config, err := clientcmd.BuildConfigFromFlags("", kubetest.Shared(t).Kubeconfig(t, m.object.id.Namespace, []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"list"}},
	}))
	m.must(err)
	if err := m.launcher.Watch(t.Context(), config, nil); err == nil || !strings.Contains(err.Error(), "watch pods: pods is forbidden") {
		t.Errorf("error %v", err)
	}
	m.starts(naming.Apply)
}
