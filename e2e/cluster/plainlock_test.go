//go:build e2e

package cluster

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// gatedRoot holds the lock until the test opens the gate. A pod without the subject's folder passes at once.
const gatedRoot = `
resource "terraform_data" "gated" {
  provisioner "local-exec" {
    command = "cd ` + dataDir + ` || exit 0; echo ran >>ledger; until [ -e open ]; do sleep 0.2; done"
  }
}
`

// gated runs plain Jobs and launches on that root.
type gated struct{ *launcher }

func newGated(t *testing.T, runtime string) gated {
	g := gated{newLauncher(t, runtime)}
	g.root = filetest.Tree(t, map[string]string{"main.tf": gatedRoot})
	g.kubectl(t, "create", "configmap", "demo-root", "--from-file="+g.root)
	return g
}

// once changes the example to a Job without retries, with the subject's folder and further flags.
func (g gated) once(flags ...string) func(*batchv1.JobSpec) {
	return func(job *batchv1.JobSpec) {
		job.BackoffLimit = new(int32)
		g.withData(&job.Template.Spec)
		runner := &job.Template.Spec.Containers[0]
		runner.Args = append(runner.Args, flags...)
	}
}

func (g gated) open(t *testing.T) { filetest.Put(t, filepath.Join(g.data, "open"), "") }

// kill kills a Job's runner at the gate, and returns the ID of the lock that it leaves.
func (g gated) kill(t *testing.T, job *batchv1.Job) string {
	t.Helper()
	poll(t, "the provisioner", func(context.Context) (bool, error) { return g.made("ledger"), nil })
	killRunner(t, g.pod(t, job))
	g.open(t)
	return g.look(t).Lock.ID()
}

// fails waits for a Job that must end with this exit code, and with an error that has these texts.
func (s *subject) fails(t *testing.T, job *batchv1.Job, code int32, texts ...string) {
	t.Helper()
	e := s.end(t, job)
	for _, text := range texts {
		if e.exit != code || !strings.Contains(e.document, text) {
			t.Errorf("%s ended so: %s\nwant exit %d and %q", job.Name, e, code, text)
		}
	}
}

func TestPlainJobsThatStartTogetherRunInTurn(t *testing.T) {
	t.Parallel()
	g := newGated(t, "terraform")
	one, two := g.applyExample(t, "one", g.once()), g.applyExample(t, "two", g.once())
	var logs string
	poll(t, "one run to wait", func(context.Context) (bool, error) {
		if g.made("ledger") {
			logs, _ = tryKubectl(t, "-n", g.object.Namespace, "logs", "-l", "job-name", "--tail=-1")
		}
		return strings.Contains(logs, "waiting for the run of another pod"), nil
	})
	if n := strings.Count(logs, "successfully initialized"); n != 1 {
		t.Errorf("%d runs have begun:\n%s", n, logs)
	}
	g.captfSays(t, "lock show demo", "Alive")
	g.open(t)
	if added := g.succeeds(t, one).result.Changes.Add + g.succeeds(t, two).result.Changes.Add; added != 1 || len(g.ledger(t)) != 1 {
		t.Errorf("%d resources were added, and the provisioner %v", added, g.ledger(t))
	}
}

func TestLaunchTakesOverFromAKilledPlainJob(t *testing.T) {
	t.Parallel()
	g := newGated(t, "terraform")
	killed := g.applyExample(t, "killed", g.once())
	g.kill(t, killed)
	g.end(t, killed)
	g.captfSays(t, "lock show demo", "Stale")
	g.begin(t, "apply", "--image", "localhost/captf-terraform:dev").ends(t, 0, "outcome=released", "apply succeeded")

	refused := g.applyExample(t, "refused")
	g.fails(t, refused, result.ExitUsage, "only plan and drift")
	if pods := g.pods.of(refused.Name); len(pods) != 1 {
		t.Errorf("the refused Job has had %d pods", len(pods))
	}
	g.succeeds(t, g.applyExample(t, "check", g.once("--op=drift")))
}

func TestPlainJobLeavesForeignLocksAlone(t *testing.T) {
	t.Parallel()
	g := newGated(t, "opentofu")
	unflagged := g.applyExample(t, "unflagged", g.once("--unlock-stale=false"))
	id := g.kill(t, unflagged)
	g.end(t, unflagged)
	g.captfSays(t, "lock show demo", "Foreign")
	g.fails(t, g.applyExample(t, "again", g.once("--unlock-stale=false", "--lock-timeout=1")), result.ExitRetry, id, "--force-unlock", "--unlock-stale")
	g.fails(t, g.applyExample(t, "after-unflagged", g.once("--lock-timeout=1")), result.ExitRetry, id, "--force-unlock")

	for _, host := range []string{"laptop", "captf-c-demo-apply-a1-0a1b2c-x7k2p"} {
		claim := lock.Claim{Name: naming.LockLease(g.suffix), Info: lock.Info{ID: id, Who: "me@" + host}}
		if err := lock.Acquire(t.Context(), g.client.CoordinationV1().Leases(g.object.Namespace), claim); err != nil {
			t.Fatal(err)
		}
		g.fails(t, g.applyExample(t, "after-"+host, g.once("--lock-timeout=1")), result.ExitRetry, "me@"+host)
		if got := g.look(t).Lock.ID(); got != id {
			t.Errorf("the lock of %s has become %q", host, got)
		}
	}
}

func TestPodThatOutlivesItsRunnerKeepsItsLock(t *testing.T) {
	t.Parallel()
	g := newGated(t, "opentofu")
	meshed := g.applyExample(t, "meshed", g.once(), func(job *batchv1.JobSpec) {
		sidecar := job.Template.Spec.Containers[0]
		sidecar.Name, sidecar.Command, sidecar.Args = "sidecar", []string{"sleep", "600"}, nil
		job.Template.Spec.Containers = append(job.Template.Spec.Containers, sidecar)
	})
	id := g.kill(t, meshed)
	waits := g.applyExample(t, "waits", g.once("--lock-timeout=3"))
	g.fails(t, waits, result.ExitRetry, "pod "+g.pod(t, meshed), "delete that pod without --force")
	if text := g.end(t, waits).document; strings.Contains(text, "--force-unlock") {
		t.Errorf("the error offers the lock %s of a living pod: %s", id, text)
	}
	g.captfSays(t, "lock show demo", "Alive")
	g.kubectl(t, "delete", "pod", g.pod(t, meshed), "--grace-period=1")
	wantReleased(t, g.succeeds(t, g.applyExample(t, "next", g.once())))
}

// The provider ignores the stop, so only a stop timeout within the default grace period lets the runner release the lock.
func TestEvictedPlainJobStopsWithinItsGracePeriod(t *testing.T) {
	t.Parallel()
	g := gated{newLauncher(t, "opentofu")}
	g.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+root)
	job := g.applyExample(t, "deaf", g.once("--var=second=5m", "--var=stubborn=true"), defaultGrace, func(job *batchv1.JobSpec) {
		job.Template.Spec.Containers[0].Image = "localhost/captf-example-mirror-opentofu:dev"
	})
	g.awaitJournal(t, "probe_file.second")
	g.evictPod(t, job)
	if e := g.end(t, job); !interrupted(e) || g.look(t).Lock.Held() {
		t.Errorf("it ended so: %s, and the lock is %s", e, g.look(t).Verdict)
	}
}
