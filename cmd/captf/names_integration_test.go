//go:build integration

package main

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
)

// The lock of an unknown object is never reported as free, and similar names are suggested.
func TestUnknownObject(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	p := operator(t, c)
	for _, command := range []string{"show", "release"} {
		p.run(t, "lock", command, "tm/worker-0").want(t, 1, "NotFound", "has neither a state nor a lock of tm/worker-0", ": list what exists with captf ", " state ls, or give another namespace with -n")
	}
	c.Put(t, statetest.Gzip([]byte(document(7))))
	p.run(t, "lock", "show", "tm/worker-0").want(t, 0, "verdict  Free")
	p.run(t, "lock", "release", "tm/worker-0").want(t, 0, "nobody holds")
	for _, name := range []string{"tm/worker0", "tc/worker-0", "tm/wroker-0"} {
		const hint = "did you mean tm/worker-0?"
		p.run(t, "lock", "show", name).want(t, 1, "NotFound", hint)
		p.run(t, "lock", "release", name).want(t, 1, "NotFound", hint)
		p.run(t, "state", "show", name).want(t, 1, "StateNotFound", hint)
		p.run(t, "state", "pull", name).want(t, 1, "StateNotFound", hint)
		p.run(t, "state", "backup", name).want(t, 1, "StateNotFound", hint)
		p.run(t, "lease", "show", name).want(t, 0, "No lease", hint)
		p.run(t, "state", "backups", name).want(t, 0, "No backups or rescue sets", hint)
		p.run(t, "state", "rescue", name).want(t, 0, "No rescue sets", hint)
		p.run(t, "doctor", name).want(t, 0, "has a state, a Job or a copy", "-> "+hint)
	}
	// A state that lost its labels still exists.
	c.Change(t, 0, func(s *corev1.Secret) { clear(s.Labels) })
	p.run(t, "lock", "show", "tm/worker-0").want(t, 0, "verdict  Free")
	// A user who may not read Secrets can only see the lock of an object, not whether the object
	// exists.
	few := program{kubeconfig: kubetest.Shared(t).Kubeconfig(t, c.Object.Namespace, rules("leases get; pods get"))}
	few.run(t, "lock", "show", "tm/nothing").want(t, 0, "verdict  Free")
}
