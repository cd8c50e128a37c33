//go:build integration

package lock

import (
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// rule returns a rule of the runner's Role.
func rule(group, resource string, verbs ...string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, Verbs: verbs}
}

// may returns a Role that allows these verbs on Leases, and everything that a runner may do with Secrets.
func may(verbs ...string) []rbacv1.PolicyRule {
	rules := []rbacv1.PolicyRule{rule("", "secrets", "get", "list", "create", "update", "delete")}
	if len(verbs) > 0 {
		rules = append(rules, rule("coordination.k8s.io", "leases", verbs...))
	}
	return rules
}

// TestForbidden gives the ServiceAccount too few permissions: a run must say so at once, and not
// wait.
func TestForbidden(t *testing.T) {
	rows := []struct {
		name  string
		may   []rbacv1.PolicyRule
		fresh bool // there is no state yet
		flags []string
		step  string
		verb  string
		res   string
	}{
		{"no Leases, first run", may(), true, nil, "init", "get", "leases"},
		{"no Leases", may(), false, nil, "apply", "get", "leases"},
		{"no Leases, force-unlock", may(), false, []string{"--force-unlock", harness.StaleID}, "force-unlock", "get", "leases"},
		{"no Leases, force-unlock, first run", may(), true, []string{"--force-unlock", harness.StaleID}, "force-unlock", "get", "leases"},
		{"read Leases, first run", may("get"), true, nil, "init", "create", "leases"},
		{"read Leases", may("get"), false, nil, "apply", "update", "leases"},
		{"read Leases, force-unlock", may("get"), false, []string{"--force-unlock", harness.StaleID}, "force-unlock", "update", "leases"},
		{"no Secrets", []rbacv1.PolicyRule{rule("coordination.k8s.io", "leases", "get", "create", "update")}, true, nil, "init", "list", "secrets"},
	}
	harness.OnEachPath(t, func(t *testing.T, f *harness.Fixture, first *harness.Kubernetes) {
		f.Must(t, 0, "apply")
		empty := harness.NewKubernetes(t, f)
		for _, row := range rows {
			t.Run(row.name, func(t *testing.T) {
				k := *first
				if row.fresh {
					k = *empty
				}
				k.Kubeconfig = k.Server.Kubeconfig(t, k.Object.Namespace, row.may)
				f.Backend = &k
				locked := len(row.flags) > 0 && !row.fresh
				if locked {
					k.Hold(t, harness.StaleID, "runner@gone")
					defer k.Release(t, harness.StaleID)
				}
				// A run that mistakes the error for a held lock would wait, but not for long.
				o := f.Run(t, "apply", append([]string{"--lock-timeout", "5"}, row.flags...)...)
				if o.Code != result.ExitFailed || o.Result == nil || o.Result.Error == nil {
					t.Fatalf("exit %d, want %d\n%s", o.Code, result.ExitFailed, o)
				}
				e := o.Result.Error
				if e.Kind != result.KindStep || e.Reason != result.ReasonRBAC || e.Step != row.step {
					t.Errorf("error = %+v, want rbac in %s\n%s", e, row.step, o)
				}
				for _, want := range []string{"forbidden", "cannot " + row.verb, row.res} {
					if !strings.Contains(e.Tail, want) {
						t.Errorf("tail %q does not say %q", e.Tail, want)
					}
				}
				if !strings.Contains(o.Stdout+o.Stderr, "cannot "+row.verb) {
					t.Errorf("the log does not say what is forbidden\n%s", o)
				}
				for _, s := range o.Result.Steps {
					if s.Attempts > 1 {
						t.Errorf("%s was tried %d times", s.Name, s.Attempts)
					}
				}
				if locked && k.Holder(t) != harness.StaleID {
					t.Error("the lock was released without the right to do so")
				}
			})
		}
	})
}

// TestUnlockRefused takes away the permission to unlock while a run has the lock. The result must
// have the lock's ID, because nobody else can know it.
func TestUnlockRefused(t *testing.T) {
	harness.OnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		f.Must(t, 0, "apply")
		f.Write(t, "slow_override.tf", "resource \"probe_file\" \"first\" {\n  delay = \"4s\"\n}\n")
		f.Variables(t, map[string]string{"content": `"two"`})
		wait := onceHeld(t, k, func() { k.Forbid(t, "leases", "update") })
		o := f.Run(t, "apply")
		wait()
		id := k.Holder(t)
		if id == "" || o.Result == nil || o.Result.Lock.ID != id || o.Result.Lock.Who == "" {
			t.Fatalf("the lock is held by %q, and the result does not say so\n%s", id, o)
		}
		if e := o.Result.Error; o.Code != result.ExitFailed || e.Reason != result.ReasonRBAC {
			t.Errorf("exit %d, error = %+v, want rbac\n%s", o.Code, e, o)
		}
		if got := harness.ParseState(t, k.State(t)).Serial; got < 2 {
			t.Errorf("the state has serial %d: it was not saved", got)
		}
	})
}
