//go:build integration

package lease_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
)

const raceClients = 50

// TestManyClients has 50 clients, each with its own connection, ask a real API server for leases at
// the same time, in 100 rounds, or 1,000 with CAPTF_TORTURE=1. In half of the rounds they all ask
// for one machine, in the others for a cluster and its two machines. An admitted client starts a
// Job, which ends while others are still asking. Jobs that exclude each other must never run at the
// same time.
func TestManyClients(t *testing.T) {
	rounds := 100
	switch {
	case torture:
		rounds = 1000
	case testing.Short():
		rounds = 15
	}
	server := kubetest.Shared(t)
	r := &race{T: t, namespace: server.Namespace(t), jobs: map[string]lease.Job{}}
	r.changed.L = &r.mu
	for range raceClients {
		r.gates = append(r.gates, r.gate(server.Config()))
	}
	began := time.Now()
	// Who gets in is chance, so a short test goes on until the cluster and each machine have had a Job.
	isOneLeftOut := func() bool { return slices.Contains(r.started[:], 0) }
	round := 0
	for ; round < rounds || (isOneLeftOut() && round < 100); round++ {
		admitted := r.run(round)
		if round%2 == 0 && admitted == 0 {
			t.Errorf("round %d: all ask for one machine, and none is let in", round)
		}
		if t.Failed() {
			t.Fatalf("round %d", round)
		}
	}
	if isOneLeftOut() {
		t.Errorf("Jobs of the cluster and the machines: %v, want some of each", r.started)
	}
	t.Logf("%d rounds of %d clients in %s: %v Jobs of the cluster and the machines", round, raceClients, time.Since(began).Round(time.Second), r.started)
}

// race has the state of the Jobs. The leases are in the API server.
type race struct {
	*testing.T
	namespace string
	gates     []lease.Gate

	mu       sync.Mutex
	changed  sync.Cond
	jobs     map[string]lease.Job
	running  [3]int // per object
	started  [3]int
	answered int // in this round
}

// gate returns a client with its own connection.
func (r *race) gate(config *rest.Config) lease.Gate {
	r.Helper()
	config.Dial = (&net.Dialer{}).DialContext // a separate dialer prevents a shared transport
	config.QPS = -1
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		r.Fatal(err)
	}
	return lease.Gate{Leases: client.CoordinationV1().Leases(r.namespace), Jobs: func(_ context.Context, name string) (lease.Job, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.jobs[name], nil
	}}
}

// run is one round, in which every client asks once. It returns how many were admitted.
func (r *race) run(round int) (admitted int) {
	r.answered = 0
	var all sync.WaitGroup
	before := r.total()
	for i := range r.gates {
		object := 1
		if round%2 == 1 {
			object = i % 3
		}
		o := objects[object]
		o.Namespace = r.namespace
		job, err := naming.JobName(o, naming.Apply, round+1, fmt.Sprint(i), "")
		if err != nil {
			r.Fatal(err)
		}
		c := lease.Claim{Object: o, Op: naming.Apply, Job: job, Deadline: time.Hour}
		all.Go(func() { r.ask(r.gates[i], c, object) })
	}
	all.Wait()
	r.endAll()
	return r.total() - before
}

func (r *race) total() int { return r.started[0] + r.started[1] + r.started[2] }

// ask enters the gate. If admitted, it runs the Job until some of the others have had their answer.
func (r *race) ask(g lease.Gate, c lease.Claim, object int) {
	a, err := g.Enter(r.Context(), c)
	r.mu.Lock()
	r.answered++
	r.changed.Broadcast()
	if err != nil || !a.Admitted() {
		if err != nil {
			r.Error(err)
		}
		r.jobs[c.Job] = lease.Job{} // it is never created
		r.mu.Unlock()
		return
	}
	r.start(c.Job, object)
	for until := r.answered + rand.IntN(raceClients-r.answered+1); r.answered < until; {
		r.changed.Wait()
	}
	r.running[object]--
	r.jobs[c.Job] = lease.Job{Exists: true, Finished: true}
	r.mu.Unlock()
	if rand.IntN(2) == 0 { // otherwise the next one takes over
		if err := g.Leave(r.Context(), c); err != nil {
			r.Error(err)
		}
	}
}

// start starts a Job and checks what else is running. The caller holds the lock.
func (r *race) start(job string, object int) {
	r.jobs[job] = lease.Job{Exists: true, PodRuns: true}
	r.running[object]++
	r.started[object]++
	if n := r.running; n[0] > 1 || n[1] > 1 || n[2] > 1 || n[0] > 0 && n[1]+n[2] > 0 {
		r.Errorf("job %s: Jobs of the cluster and the machines run at once: %v", job, n)
	}
}

// endAll marks all Jobs as finished, even those that were never created, so that the next round can
// take the leases that a waiting cluster has kept.
func (r *race) endAll() {
	for name := range r.jobs {
		r.jobs[name] = lease.Job{Exists: true, Finished: true}
	}
}
