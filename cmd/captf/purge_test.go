//go:build integration

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/forget"
	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
)

// purger returns captf with exactly the permissions that docs/reference/stored.md lists for state purge.
func purger(t *testing.T, c *statetest.Cluster) program {
	const rights = "secrets get,list,delete; leases get,list,delete; jobs get,list; pods get,list"
	return program{kubeconfig: kubetest.Shared(t).Kubeconfig(t, c.Object.Namespace, rules(rights))}
}

// forgotten gives the stack a state, forgets that, and adds one of each object that can outlast a forget.
func forgotten(t *testing.T, c *statetest.Cluster) *statetest.Cluster {
	c.Put(t, statetest.Gzip([]byte(document(7))))
	putRescue(t, c, 7)
	_, err := forgetAs(t, c, 1<<20, func() {})
	check(t, err)
	job := must(naming.JobName(c.Object, naming.Apply, 1, "", ""))
	for name, labels := range map[string]map[string]string{
		naming.BackupSecret(c.Suffix, 7, 1):           {naming.LabelBackup: "true", naming.LabelCopySuffix: c.Suffix},
		naming.DamagedSecret(c.Suffix, "01234567", 0): {naming.LabelDamaged: c.Suffix},
		naming.PreRunSecret(c.Suffix, 0):              {naming.LabelJournal: c.Suffix},
		naming.PlanSecret(c.Suffix + "-own"):          {naming.LabelPlan: c.Suffix},
		naming.PlanSecret(c.Suffix + "-nightly"):      {naming.LabelDrift: c.Suffix},
		history.LogName(c.Suffix):                     {history.LabelLog: c.Suffix},
		approval.PlanSecretName(c.Suffix):             {approval.Label: c.Suffix},
		job + "-config":                               {launch.LabelConfig: job},
	} {
		must(c.Secrets.Create(t.Context(), &corev1.Secret{Name: name, Labels: labels}, metav1.CreateOptions{}))
	}
	check(t, requirement.Store{Secrets: c.Secrets, Suffix: c.Suffix}.Set(t.Context()))
	holdPodLease(t, c, "gone")
	return c
}

func holdPodLease(t *testing.T, c *statetest.Cluster, pod string) {
	check(t, must(podlease.Read(t.Context(), c.Leases, c.Suffix)).Replace(t.Context(), c.Leases, podlease.Record{Run: "run", Pod: pod}))
}

// everything names the Secrets and Leases of the namespace.
func everything(t *testing.T, c *statetest.Cluster) []string {
	names := secretNames(t, c)
	for _, l := range must(c.Leases.List(t.Context(), metav1.ListOptions{})).Items {
		names = append(names, l.Name)
	}
	return names
}

func wantEverything(t *testing.T, c *statetest.Cluster, want []string) {
	t.Helper()
	if got := everything(t, c); !slices.Equal(got, want) {
		t.Errorf("the namespace has\n%v, want\n%v", got, want)
	}
}

func TestPurgeLeavesOnlyTheNeighbours(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	for _, o := range []naming.Object{{Kind: c.Object.Kind, Name: "worker-0-apply"}, {Kind: c.Object.Kind, Name: "worker"}, {Kind: naming.MachinePool, Name: "worker-0"}} {
		other := *c
		other.Object.Kind, other.Object.Name = o.Kind, o.Name
		other.Suffix = naming.Suffix(other.Object)
		forgotten(t, &other)
	}
	restored := *c // the same labels, but from another namespace
	restored.Suffix = "0123456789abcdef-m"
	restored.Put(t, statetest.Gzip([]byte(document(1))))
	p := purger(t, c)
	forgetter(t, c).run(t, "state", "forget", "--suffix", restored.Suffix, "--yes").want(t, 0)
	for name, labels := range map[string]map[string]string{
		"my-copy": {naming.LabelBackup: "true", naming.LabelCopySuffix: c.Suffix}, naming.RescueSecret(c.Suffix, 1, 0): nil,
	} {
		must(c.Secrets.Create(t.Context(), &corev1.Secret{Name: name, Labels: labels}, metav1.CreateOptions{}))
	}
	neighbours := everything(t, c)

	all := everything(t, forgotten(t, c))
	own := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(neighbours, name) })
	p.run(t, "state", "purge", "tm/worker-0").want(t, 1, append(own, "last copies", "nothing was deleted", "state purge tm/worker-0 -n "+c.Object.Namespace+" --yes")...)
	wantEverything(t, c, all)
	p.run(t, "state", "purge", "--suffix", restored.Suffix, "--yes").want(t, 0, "is purged")
	isRestored := func(name string) bool { return strings.Contains(name, restored.Suffix) }
	wantEverything(t, c, slices.DeleteFunc(all, isRestored))
	p.run(t, "state", "purge", "tm/worker-0", "--yes").want(t, 0, "is purged")
	wantEverything(t, c, slices.DeleteFunc(neighbours, isRestored))
	p.run(t, "state", "purge", "tm/worker-0", "--yes").want(t, 1, "has nothing of")
}

func TestPurgeRefuses(t *testing.T) {
	t.Parallel()
	putState := func(t *testing.T, c *statetest.Cluster) { c.Put(t, statetest.Gzip([]byte(document(8)))) }
	for name, tt := range map[string]struct {
		says    string
		prepare func(*testing.T, *statetest.Cluster)
	}{
		"a state": {"is not forgotten", putState},
		"a lost state": {"is not forgotten", func(t *testing.T, c *statetest.Cluster) {
			putState(t, c)
			operator(t, c).run(t, "state", "backup", "worker-0").want(t, 0)
			check(t, c.Secrets.Delete(t.Context(), naming.StateSecret(c.Suffix, 0), metav1.DeleteOptions{}))
		}},
		"a lock":        {"may be alive", func(t *testing.T, c *statetest.Cluster) { lockAs(t, c, "ada@laptop") }},
		"a running Job": {"is running", func(t *testing.T, c *statetest.Cluster) { putJob(t, c, naming.Apply, 1, "") }},
		"a Job that is about to be created": {"about to start", func(t *testing.T, c *statetest.Cluster) {
			gate := lease.Gate{Leases: c.Leases, Jobs: launch.NewClients(kubetest.Shared(t).Clientset(), c.Object.Namespace).Holder}
			job := must(naming.JobName(c.Object, naming.Apply, 1, "h2:x", ""))
			must(gate.Enter(t.Context(), lease.Claim{Object: c.Object, Op: naming.Apply, Job: job, Deadline: lease.Grace}))
		}},
		"a standalone run": {"pod own is running", func(t *testing.T, c *statetest.Cluster) {
			putPod(t, c, "own", nil, corev1.PodStatus{Phase: corev1.PodRunning})
			holdPodLease(t, c, "own")
		}},
		"a journal": {"has left a journal", putOpenJournal},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := forgotten(t, statetest.New(t, kubetest.Shared(t)))
			tt.prepare(t, c)
			before := everything(t, c)
			purger(t, c).run(t, "state", "purge", "worker-0", "--yes").want(t, 1, tt.says)
			wantEverything(t, c, before)
		})
	}
}

func TestPurgeWaitsForAnAnswer(t *testing.T) {
	t.Parallel()
	c := forgotten(t, statetest.New(t, kubetest.Shared(t)))
	putPod(t, c, "gone", nil, corev1.PodStatus{Phase: corev1.PodFailed}) // a killed run holds up nothing
	check(t, store.Store{Secrets: c.Secrets}.Approvals(c.Suffix).Update(t.Context(), func(l *approval.Ledger) bool {
		l.CutOff = map[string]approval.Update{"a.b": {Wait: approval.GivenUp}}
		return true
	}))
	p := purger(t, c)
	p.run(t, "state", "purge", "worker-0", "--yes").want(t, 1, "a question about a.b is open")
	forgetter(t, c).run(t, "state", "recover", "worker-0", "--dismiss", "a.b").want(t, 0)
	p.run(t, "state", "purge", "worker-0", "--yes").want(t, 0)
	wantEverything(t, c, nil)
}

// purgeAs returns a request whose client dies after this many requests, and what that request would delete.
func purgeAs(t *testing.T, c *statetest.Cluster, lives int) (forget.Request, []forget.Remnant) {
	client := kubetest.Shared(t).Clientset()
	r := forget.Request{Clients: launch.NewClients(client, c.Object.Namespace), Object: c.Object, Suffix: c.Suffix}
	left := must(r.Remnants(t.Context(), must(inventory.Namespace{Client: client, Name: c.Object.Namespace}.Secrets(t.Context(), ""))))
	_, mortal, err := kubetest.NewMortal(kubetest.Shared(t).Config(), lives)
	check(t, err)
	r.Clients = launch.NewClients(mortal, c.Object.Namespace)
	return r, left
}

func TestKilledPurgeCanBeRepeated(t *testing.T) {
	t.Parallel()
	_, all := purgeAs(t, forgotten(t, statetest.New(t, kubetest.Shared(t))), 0)
	for lives := 1; lives < len(all); lives++ {
		t.Run(fmt.Sprint(lives), func(t *testing.T) {
			t.Parallel()
			c := forgotten(t, statetest.New(t, kubetest.Shared(t)))
			if r, left := purgeAs(t, c, lives); r.Purge(t.Context(), left) == nil {
				t.Fatal("it has not died")
			}
			check(t, backup.Store{Secrets: c.Secrets}.CheckMissing(t.Context(), c.Object))
			admin(t).run(t, "state", "purge", "worker-0", "-n", c.Object.Namespace, "--yes").want(t, 0)
			wantEverything(t, c, nil)
		})
	}
}

func TestPurgeStopsAtWhatHasChanged(t *testing.T) {
	t.Parallel()
	c := forgotten(t, statetest.New(t, kubetest.Shared(t)))
	r, left := purgeAs(t, c, 1<<20)
	holdPodLease(t, c, "new")
	before := everything(t, c)
	if r.Purge(t.Context(), left) == nil {
		t.Error("it has not noticed the new run")
	}
	wantEverything(t, c, before)
}

// withHiddenState returns a forgotten stack whose last state is empty, but whose first one, "first", has a resource.
func withHiddenState(t *testing.T) *statetest.Cluster {
	c := withState(t)
	must(forgetAs(t, c, 1<<20, func() {}))
	return forgotten(t, c)
}

func TestPurgeKeepsAStateThatWasNeverDestroyed(t *testing.T) {
	t.Parallel()
	c := withHiddenState(t)
	before, p := everything(t, c), purger(t, c)
	refused := p.run(t, "state", "purge", "worker-0", "--yes", "--lineage", "3f2a")
	refused.want(t, 1, "lineage first has 1 resource", "lineage 3f2a has 0 resources", "lineage first was never destroyed")
	wantEverything(t, c, before)
	p.run(t, strings.Fields(strings.Split(refused.err, "`")[1])[1:]...).want(t, 0, "is purged")
	wantEverything(t, c, nil)
}

// The older copies of a destroyed state still have its resources.
func TestPurgeOfADestroyedStateNeedsNoLineage(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	c.Put(t, statetest.Gzip([]byte(stateWith("3f2a", "x"))))
	must(forgetAs(t, c, 1<<20, func() {}))
	forgotten(t, c)
	purger(t, c).run(t, "state", "purge", "worker-0", "--yes").want(t, 0, "lineage 3f2a has 0 resources")
}

func TestEachRequestOfForgetAndPurgeMayFail(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	forward := server.Forward(t)
	// run fails the command's nth request. Its last result is false if there were fewer.
	run := func(t *testing.T, as program, n int64, args ...string) (code int, screen string, failed bool) {
		var count atomic.Int64
		proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if count.Add(1) == n {
				http.Error(w, "spoilt", http.StatusInternalServerError)
				return
			}
			forward.ServeHTTP(w, r)
		}))
		defer proxy.Close()
		var out strings.Builder
		a := &app{name: "captf", streams: streams{In: strings.NewReader(""), Out: &out, ErrOut: &out}, flags: newConfigFlags(), getenv: os.Getenv}
		code = a.run(t.Context(), append(args, "worker-0", "--yes", "--kubeconfig", kubetest.Redirect(t, as.kubeconfig, proxy.URL, proxy.Certificate())))
		return code, out.String(), count.Load() >= n
	}
	for _, tt := range []struct {
		args    []string
		prepare func(*testing.T) *statetest.Cluster
	}{{[]string{"state", "forget"}, withState}, {[]string{"state", "purge", "--lineage=first"}, withHiddenState}} {
		t.Run(tt.args[1], func(t *testing.T) {
			t.Parallel()
			c := tt.prepare(t)
			as, before := forgetter(t, c), everything(t, c)
			for n := int64(1); ; n++ {
				code, screen, failed := run(t, as, n, tt.args...)
				if !failed {
					return
				}
				if code == 0 && !strings.Contains(screen, "is forgotten") && !strings.Contains(screen, "is purged") || code != 0 && code != 1 {
					t.Fatalf("request %d: exit %d\n%s", n, code, screen)
				}
				if slices.Equal(before, everything(t, c)) {
					continue
				}
				if code != 0 {
					code, screen, _ = run(t, as, 0, tt.args...)
				}
				left := everything(t, c)
				isDone := len(left) == 0
				if tt.args[1] == "forget" {
					isDone = !slices.Contains(left, naming.StateSecret(c.Suffix, 0)) && slices.Contains(left, naming.BackupSecret(c.Suffix, 3, 0))
				}
				if code != 0 || !isDone {
					t.Fatalf("after request %d has failed, a repeat exits with %d, and leaves %v\n%s", n, code, left, screen)
				}
				c = tt.prepare(t)
				as, before = forgetter(t, c), everything(t, c)
			}
		})
	}
}
