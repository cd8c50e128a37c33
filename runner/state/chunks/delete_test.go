//go:build integration

package chunks_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// lease creates a run lease or a cluster lease.
func (c cluster) lease(t *testing.T, name, holder string) {
	t.Helper()
	lease := &coordinationv1.Lease{Name: name, Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder}}
	if _, err := c.Leases.Create(t.Context(), lease, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// left returns the names of all Secrets and Leases in the namespace.
func (c cluster) left(t *testing.T) []string {
	t.Helper()
	secrets, err := c.Secrets.List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	leases, err := c.Leases.List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, s := range secrets.Items {
		names = append(names, s.Name)
	}
	for _, l := range leases.Items {
		names = append(names, l.Name)
	}
	return names
}

// TestDelete deletes everything that a destroyed object leaves, and can be repeated. It refuses as
// long as the state has resources.
func TestDelete(t *testing.T) {
	eachRuntime(t, func(t *testing.T, c cluster, runtime tools.Runtime) {
		m := c.Apply(t, runtime, oneResource)
		c.lease(t, naming.RunLease(c.Suffix), "the-job")
		d := chunks.Deletion{Object: c.Object, Jobs: []string{"the-job"}}
		c.wantKept(t, d, chunks.ErrResources)
		m.Must(t, "destroy", "-input=false", "-auto-approve")
		c.wantDeleted(t, d)
		c.wantDeleted(t, d)
	})
}

// TestDeleteEncrypted runs a second destroy, which finds nothing and leaves the bytes unchanged:
// that proves that the state is empty. Any real change would change the bytes.
func TestDeleteEncrypted(t *testing.T) {
	c := newCluster(t)
	m := c.Apply(t, tofu(t), twoOutputs, encryption)
	versions := map[string]bool{c.gather(t).Version(): true}
	destroy := func() string {
		m.Must(t, "destroy", "-input=false", "-auto-approve")
		return c.gather(t).Version()
	}
	first := destroy()
	if versions[first] {
		t.Error("a destroy left the bytes as they were")
	}
	d := chunks.Deletion{Object: c.Object}
	c.wantKept(t, d, chunks.ErrUnreadable)
	if second := destroy(); second != first {
		t.Error("a destroy that found nothing changed the bytes")
	}
	m.Must(t, "apply", "-input=false", "-auto-approve")
	d.EmptyVersion = first
	c.wantKept(t, d, chunks.ErrUnreadable)
	d.EmptyVersion = destroy()
	c.wantDeleted(t, d)
}

// twoOutputs is a module that puts everything into the state that can be there besides resources.
const twoOutputs = oneResource + `
output "secret" {
  value     = "s"
  sensitive = true
}
data "terraform_remote_state" "none" {
  backend  = "local"
  config   = { path = "nowhere" }
  defaults = { a = "b" }
  count    = 0
}
check "fine" {
  assert {
    condition     = terraform_data.one.id != ""
    error_message = "no ID"
  }
}
`

// wantKept checks that the deletion is refused and nothing is deleted.
func (c cluster) wantKept(t *testing.T, d chunks.Deletion, want error) {
	t.Helper()
	before := c.left(t)
	if err := c.api.Delete(t.Context(), d); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
	if left := c.left(t); !slices.Equal(left, before) {
		t.Errorf("%q are left of %q", left, before)
	}
}

// wantDeleted checks that only the named objects are left.
func (c cluster) wantDeleted(t *testing.T, d chunks.Deletion, but ...string) {
	t.Helper()
	if err := c.api.Delete(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	if left := c.left(t); !slices.Equal(left, but) {
		t.Errorf("%q are left, want %q", left, but)
	}
}

// empty returns a state without resources.
func empty(t *testing.T) []byte {
	t.Helper()
	return statetest.State(t, terraform(t), `output "a" { value = "b" }`)
}

// TestDeleteRefuses covers a held lock, another Job's lease, and a state that cannot be read.
func TestDeleteRefuses(t *testing.T) {
	c := newCluster(t)
	c.putSplit(t, empty(t), 3)
	d := chunks.Deletion{Object: c.Object, Jobs: []string{"the-job"}}
	c.lease(t, naming.RunLease(c.Suffix), "another-job")
	c.wantKept(t, d, chunks.ErrLeased)
	if err := c.Leases.Delete(t.Context(), naming.RunLease(c.Suffix), metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	c.putLease(t, "id-1", `{"ID":"id-1","Who":"ann@laptop"}`)
	c.wantKept(t, d, chunks.ErrLocked)
	d.StaleLock = "id-of-another"
	c.wantKept(t, d, chunks.ErrLocked)
	d.StaleLock = "id-1"
	c.Change(t, 1, func(s *corev1.Secret) { clear(s.Data) })
	c.wantKept(t, d, chunks.ErrUnreadable)
	d.AlthoughResources = true
	c.PutChunk(t, "somebody-elses", nil) // it has the labels of a chunk
	c.wantDeleted(t, d, "somebody-elses")
}

// TestDeleteCluster also deletes the cluster's write lease.
func TestDeleteCluster(t *testing.T) {
	c := newCluster(t)
	c.Object.Kind = naming.Cluster
	c.lease(t, naming.ClusterLease(c.Object.Namespace, c.Object.Cluster), "the-job")
	c.lease(t, "of-somebody-else", "the-job")
	c.wantDeleted(t, chunks.Deletion{Object: c.Object, Jobs: []string{"the-job"}}, "of-somebody-else")
}

// deletes fails from the nth deletion of a Secret on, as if the controller had been killed. It
// calls before ahead of each deletion.
type deletes struct {
	chunks.Secrets
	left   int
	before func(name string)
}

var errKilled = errors.New("killed")

func (d *deletes) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	if d.left == 0 {
		return errKilled
	}
	d.left--
	if d.before != nil {
		d.before(name)
	}
	return d.Secrets.Delete(ctx, name, opts)
}

// TestDeleteInterrupted interrupts a deletion after each chunk. The next call finishes it, although
// the rest of the state is unreadable.
func TestDeleteInterrupted(t *testing.T) {
	doc := empty(t)
	for n := range 3 {
		c := statetest.New(t, shared(t))
		in := cluster{c, chunks.API{Secrets: &deletes{Secrets: c.Secrets, left: n}, Leases: c.Leases}}
		in.putSplit(t, doc, 3)
		d := chunks.Deletion{Object: c.Object}
		if err := in.api.Delete(t.Context(), d); !errors.Is(err, errKilled) {
			t.Fatalf("got %v", err)
		}
		if left := in.left(t); len(left) != 3-n {
			t.Errorf("%q are left after %d", left, n)
		}
		in.api.Secrets = c.Secrets
		in.wantDeleted(t, d)
	}
}

// TestDeleteMovesNothing has a runtime write the state during the deletion. The new state is kept,
// and judged again by the next call.
func TestDeleteMovesNothing(t *testing.T) {
	c := newCluster(t)
	c.putSplit(t, empty(t), 2)
	used := statetest.Gzip(statetest.State(t, terraform(t), oneResource))
	c.api.Secrets = &deletes{Secrets: c.Secrets, left: 9, before: func(name string) {
		if name == naming.StateSecret(c.Suffix, 0) {
			c.Change(t, 0, func(s *corev1.Secret) { s.Data[state.DataKey] = used })
		}
	}}
	d := chunks.Deletion{Object: c.Object}
	if err := c.api.Delete(t.Context(), d); !apierrors.IsConflict(err) {
		t.Errorf("got %v, want a conflict", err)
	}
	c.api.Secrets = c.Secrets
	c.wantKept(t, d, chunks.ErrResources) // the mark on the old state does not apply to the new one
}
