//go:build matrix

package manager

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
)

// machineCloud is a cloud for which testdata has the module of a machine.
type machineCloud struct {
	name  string
	start func(*testing.T) *cloud
	size  int // the objects of a finished machine
}

var (
	onAWS       = machineCloud{"aws", startAWS, 3}
	onOCI       = machineCloud{"oci", startOCI, 2}
	onOpenStack = machineCloud{"openstack", startOpenStack, 3}
)

func (c machineCloud) newMachine(t *testing.T) *rendered {
	return newRendered(t, naming.Machine, c.name+"-machine.tf", c.start)
}

// finishes checks that the machine is finished without a person or a second machine, and that a destroy leaves nothing.
func (c machineCloud) finishes(r *rendered) {
	r.t.Helper()
	r.waitsFor(nothing)
	r.wantUntouched(1)
	if objects := r.objects(); len(objects) != c.size || r.kube.Journal(r.t).Pending() {
		r.t.Fatalf("the cloud has %q, and the journal %+v\n%s", objects, r.kube.Journal(r.t), r.outcome)
	}
	if !r.destroy() {
		r.t.Fatalf("the destroy of a finished machine asks\n%s", r.outcome)
	}
}

func TestKillWhileAServerIsBuilt(t *testing.T) {
	r := onOpenStack.newMachine(t)
	r.killWhen("the server has a receipt", func(run journal.Run) bool {
		return slices.ContainsFunc(run.Receipts, func(receipt journal.Receipt) bool { return receipt.Type == openstackServer })
	})
	onOpenStack.finishes(r)
}

func TestKillBeforeTheAnswerToEachCreate(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		on    machineCloud
		write string
		shown string                 // empty if no person is needed
		id    func(*rendered) string // that the person looks up, if the question lacks it
	}{
		{onAWS, awsPayload, "nothing proves", nil},
		{onAWS, launch, "", nil},
		{onAWS, awsAttachment, "nothing proves", nil},
		{onOCI, launch, "", nil},
		{onOCI, ociBackend, "may have made", func(r *rendered) string {
			return "networkLoadBalancers/" + r.outputs["balancer"] + "/backendSets/kube-apiserver/backends/" + r.idOf(ociBackend)
		}},
		{onOpenStack, openstackPort, "nothing proves", nil},
		{onOpenStack, openstackMember, "may have made", func(r *rendered) string { return "api/" + r.idOf(openstackMember) }},
	} {
		t.Run(tt.on.name+"/"+tt.write, func(t *testing.T) {
			r := tt.on.newMachine(t)
			r.killBeforeAnswer(tt.write, true)
			if tt.shown != "" {
				r.waitsFor(answer, tt.write, tt.shown)
				var id string
				if tt.id != nil {
					id = tt.id(r)
				}
				r.follow("--import", id)
			}
			tt.on.finishes(r)
		})
	}
}

// Nothing can look up a server, so the person has to. The Machine is deleted before anybody does.
func TestServerWithoutAnAnswerHoldsUpItsDestroy(t *testing.T) {
	r := onOpenStack.newMachine(t)
	r.killBeforeAnswer(launch, true)
	r.waitsFor(answer, openstackServer, "may have left an object")
	if r.destroy() {
		t.Fatal("the destroy has not asked")
	}
	r.wantUntouched(1)
	r.follow("--import", r.idOf(openstackServer))
	if !r.destroy() {
		t.Fatalf("the destroy still asks\n%s", r.outcome)
	}
}

func TestDestroyAfterAKill(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		on    machineCloud
		write string
		asks  bool
	}{{onAWS, launch, false}, {onOCI, launch, false}, {onOCI, ociBackend, true}, {onOpenStack, openstackPort, true}} {
		t.Run(tt.on.name+"/"+tt.write, func(t *testing.T) {
			r := tt.on.newMachine(t)
			r.killBeforeAnswer(tt.write, true)
			if r.destroy() == tt.asks {
				t.Errorf("the destroy should ask: %t\n%s", tt.asks, r.outcome)
			}
		})
	}
}

func TestLaunchThatNeverArrived(t *testing.T) {
	t.Parallel()
	for _, on := range []machineCloud{onAWS, onOCI} {
		t.Run(on.name, func(t *testing.T) {
			r := on.newMachine(t)
			r.killBeforeAnswer(launch, false)
			on.finishes(r)
		})
	}
}

func TestTwinStaysAQuestion(t *testing.T) {
	t.Parallel()
	for _, on := range []machineCloud{onAWS, onOCI} {
		t.Run(on.name+"/older", func(t *testing.T) {
			r := on.newMachine(t)
			r.killBeforeAnswer(launch, true)
			for _, name := range []string{naming.StateSecret(r.kube.Suffix, 0), naming.JournalSecret(r.kube.Suffix)} { // the object is abandoned, and made again
				r.must(r.kube.Server.Clientset().CoreV1().Secrets(r.kube.Object.Namespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
			}
			time.Sleep(3 * time.Second) // more than the clocks may differ
			r.killBeforeAnswer(launch, false)
			r.waitsFor(answer, "nothing proves", "older than the create", "--import", "--dismiss")
			r.wantUntouched(1)
		})
		// A twin's request is the same as ours, so the one that the cloud carries out stands for it.
		t.Run(on.name+"/without a template", func(t *testing.T) {
			r := on.newMachine(t)
			r.template = ""
			r.render()
			r.killBeforeAnswer(launch, true)
			r.waitsFor(answer, "nothing proves", "--import", "--dismiss")
			if on.name == onOCI.name {
				r.waitsFor(answer, "accepting it leads to a replacement")
			}
			if r.destroy() {
				t.Error("the destroy has not asked")
			}
			r.wantUntouched(1)
		})
	}
}

func TestKilledPoolGoesOnWithNewBootstrapData(t *testing.T) {
	r := newRendered(t, naming.MachinePool, "aws-pool.tf", startAWS)
	r.killBeforeAnswer(awsPolicy, true)
	r.renewals++
	r.render()
	r.waitsFor(nothing)
	if objects := r.objects(); len(objects) != 3 || !r.destroy() {
		t.Errorf("the cloud had %q\n%s", objects, r.outcome)
	}
}

// Each kill comes after the plan, because an earlier one leaves nothing to recover.
func TestKillAtRandomMoments(t *testing.T) {
	const kills, leastUnattended = 12, 10
	for _, on := range []machineCloud{onOpenStack, onOCI, onAWS} {
		t.Run(on.name, func(t *testing.T) {
			var span time.Duration
			t.Run("undisturbed", func(t *testing.T) {
				t.Run("apply", func(t *testing.T) { span = on.newMachine(t).timeCreates() })
			})
			var unattended atomic.Int32
			t.Run("killed", func(t *testing.T) {
				for i := range kills {
					t.Run(fmt.Sprint(i), func(t *testing.T) {
						if on.survivesKillAfter(t, rand.N(span)) {
							unattended.Add(1)
						}
					})
				}
			})
			if t.Logf("%d of %d finish unattended", unattended.Load(), kills); unattended.Load() < leastUnattended {
				t.Errorf("want %d", leastUnattended)
			}
		})
	}
}

func (r *rendered) awaitPlan(l *harness.Live) {
	l.AwaitLong(r.t, "the apply has its plan", func() bool {
		return slices.ContainsFunc(r.kube.Journal(r.t).Runs, func(run journal.Run) bool { return len(run.Entries) > 0 })
	})
}

// awaitCreates returns after a delay, or once all creates have ended.
func (r *rendered) awaitCreates(l *harness.Live, delay time.Duration) {
	end := time.Now().Add(delay)
	l.AwaitLong(r.t, "the creates have ended", func() bool {
		isOpen := func(e journal.Entry) bool { return e.Status != journal.Created }
		hasOpen := func(run journal.Run) bool { return slices.ContainsFunc(run.Entries, isOpen) }
		return time.Now().After(end) || !slices.ContainsFunc(r.kube.Journal(r.t).Runs, hasOpen)
	})
}

// timeCreates returns how long an apply takes from its plan to the end of its last create.
func (r *rendered) timeCreates() time.Duration {
	l := r.Start(r.t, "apply", r.flags(job{op: "apply"})...)
	r.awaitPlan(l)
	began := time.Now()
	r.awaitCreates(l, r.Timeout)
	span := time.Since(began)
	if o := l.Finish(r.t); o.Code != 0 {
		r.t.Fatal(o)
	}
	return span
}

// survivesKillAfter reports whether the machine is finished without a person.
func (c machineCloud) survivesKillAfter(t *testing.T, delay time.Duration) bool {
	r := c.newMachine(t)
	r.interrupt(syscall.SIGKILL, func(l *harness.Live) {
		r.awaitPlan(l)
		r.awaitCreates(l, delay)
	})
	t.Logf("killed after %s, with the writes %q", delay, r.writes)
	if r.rest() == nothing {
		c.finishes(r)
		return true
	}
	t.Logf("the person is shown: %s", r.shown())
	r.wantUntouched(min(r.count(launch), 1))
	r.destroy()
	return false
}
