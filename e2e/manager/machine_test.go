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
	"github.com/captf/captf-runner/internal/stored/journal"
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
	onGoogle    = machineCloud{"google", startGoogle, 5}
	onAzure     = machineCloud{"azure", startAzure, 6}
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
	size := c.size + max(r.count(googleVersion)-1, 0) // a repeat leaves the first version in the secret
	if objects := r.objects(); len(objects) != size || r.kube.Journal(r.t).Pending() {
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

// Nothing can look up a server, so the person has to. The Machine is deleted before anybody does.
func TestServerWithoutAnAnswerHoldsUpItsDestroy(t *testing.T) {
	r := onOpenStack.newMachine(t)
	r.killAt(launch, beforeAnswer)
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
	}{
		{onAWS, launch, false}, {onAWS, awsPayload, true}, {onOCI, launch, false}, {onOCI, ociBackend, true}, {onOpenStack, openstackPort, true},
		{onGoogle, googleVersion, false}, {onGoogle, launch, true}, {onGoogle, googleMembership, false},
		{onAzure, azureSecurityGroup, false}, {onAzure, launch, true},
	} {
		t.Run(tt.on.name+"/"+tt.write, func(t *testing.T) {
			r := tt.on.newMachine(t)
			r.killAt(tt.write, beforeAnswer)
			if r.destroy() == tt.asks {
				t.Errorf("the destroy should ask: %t\n%s", tt.asks, r.outcome)
			}
		})
	}
}

func TestTwinStaysAQuestion(t *testing.T) {
	t.Parallel()
	for _, on := range []machineCloud{onAWS, onOCI} {
		t.Run(on.name+"/older", func(t *testing.T) {
			r := on.newMachine(t)
			r.killAt(launch, beforeAnswer)
			for _, name := range []string{naming.StateSecret(r.kube.Suffix, 0), naming.JournalSecret(r.kube.Suffix)} { // the object is abandoned, and made again
				r.must(r.kube.Server.Clientset().CoreV1().Secrets(r.kube.Object.Namespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
			}
			time.Sleep(3 * time.Second) // more than the clocks may differ
			r.killAt(launch, beforeArrival)
			r.waitsFor(answer, "older than the create", "--import", "--dismiss")
			r.wantUntouched(1)
		})
		// A twin's request is the same as ours, so the one that the cloud carries out stands for it.
		t.Run(on.name+"/without a template", func(t *testing.T) {
			r := on.newMachine(t)
			r.template = ""
			r.render()
			r.killAt(launch, beforeAnswer)
			r.waitsFor(answer, "nothing proves", "--import", "--dismiss")
			if on.name == onOCI.name {
				r.waitsFor(answer, replaces)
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
	r.killAt(awsPolicy, beforeAnswer)
	r.renewals++
	r.render()
	r.waitsFor(nothing)
	if objects := r.objects(); len(objects) != 3 || !r.destroy() {
		t.Errorf("the cloud had %q\n%s", objects, r.outcome)
	}
}

// Each signal comes after the first write. How long a provider takes to send that depends on the machine's load, and a
// kill in that time may need a dismissal, as TestKillAtEachWrite shows.
func TestKillAtRandomMoments(t *testing.T) {
	for _, on := range []machineCloud{onGoogle, onAzure, onOpenStack, onOCI, onAWS} {
		t.Run(on.name, func(t *testing.T) {
			var span time.Duration
			t.Run("undisturbed", func(t *testing.T) {
				t.Run("apply", func(t *testing.T) { span = on.newMachine(t).timeCreates() })
			})
			on.wantRate(t, syscall.SIGKILL, span, 10, 12)
			if on.name == onGoogle.name || on.name == onAzure.name {
				on.wantRate(t, syscall.SIGTERM, span, 6, 6)
			}
		})
	}
}

// wantRate checks how many machines are finished without a person. Each gets the signal in its own part of the span,
// so that a few stories cover all of it.
func (c machineCloud) wantRate(t *testing.T, signal syscall.Signal, span time.Duration, least, all int32) {
	var finished atomic.Int32
	t.Run(signal.String(), func(t *testing.T) {
		for i := range all {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				if part := span / time.Duration(all); c.survives(t, signal, time.Duration(i)*part+rand.N(part)) {
					finished.Add(1)
				}
			})
		}
	})
	if t.Logf("%s: %d of %d finish unattended", signal, finished.Load(), all); finished.Load() < least {
		t.Errorf("want %d", least)
	}
}

func (r *rendered) awaitFirstWrite(l *harness.Live) {
	l.AwaitLong(r.t, "the cloud has had a write, and the journal has the plan", func() bool {
		return r.hasWrites() && slices.ContainsFunc(r.kube.Journal(r.t).Runs, func(run journal.Run) bool { return len(run.Entries) > 0 })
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

// timeCreates returns how long an apply takes from its first write to the end of its last create.
func (r *rendered) timeCreates() time.Duration {
	l := r.Start(r.t, "apply", r.flags(job{op: "apply"})...)
	r.awaitFirstWrite(l)
	began := time.Now()
	r.awaitCreates(l, r.Timeout)
	span := time.Since(began)
	if o := l.Finish(r.t); o.Code != 0 {
		r.t.Fatal(o)
	}
	return span
}

// survives reports whether the machine is finished without a person.
func (c machineCloud) survives(t *testing.T, signal syscall.Signal, delay time.Duration) bool {
	r := c.newMachine(t)
	r.interrupt(signal, func(l *harness.Live) {
		r.awaitFirstWrite(l)
		r.awaitCreates(l, delay)
	})
	t.Logf("%s after %s, with the writes %q", signal, delay, r.writes)
	if r.rest() == nothing {
		c.finishes(r)
		return true
	}
	t.Logf("the person is shown: %s", r.shown())
	r.wantUntouched(min(r.count(launch), 1))
	r.destroy()
	return false
}
