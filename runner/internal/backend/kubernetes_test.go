//go:build integration

package backend_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

func TestKubernetes(t *testing.T) {
	server := kubetest.Start(t)
	namespace := server.Namespace(t)
	b, err := kubernetes.Open(&backend.Settings{Values: map[string]string{
		"secret_suffix": "x", "namespace": namespace, "config_path": server.Kubeconfig(t, namespace, server.RunnerRules()),
	}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	testContract(t, subject{Backend: b, sees: true, take: func(id string) bool {
		return b.Acquire(t.Context(), lock.Info{ID: id, Who: "runner@pod", Created: time.Now()}, "") == nil
	}})
	testRelayed(t, b, server.Clientset().CoreV1().Secrets(namespace))
	testOvertaken(t, b)
}

func testRelayed(t *testing.T, b *kubernetes.Backend, secrets typedv1.SecretInterface) {
	const base, second = "tfstate-default-x", "tfstate-default-x-part-1"
	ctx, relayed := t.Context(), b.Relayed(true)
	saves := func(what string, size int, wantSecond bool) {
		t.Helper()
		want := bytes.Repeat([]byte(what[:1]), size)
		errSave := relayed.Save(ctx, want)
		got, errLoad := b.Relayed(true).Load(ctx)
		_, noSecond := secrets.Get(ctx, second, metav1.GetOptions{})
		if errSave != nil || !bytes.Equal(got, want) || (noSecond == nil) != wantSecond {
			t.Fatalf("%s: %d of %d bytes: %v", what, len(got), size, errors.Join(errSave, errLoad, noSecond))
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	saves("first", 10, false)
	must(b.Fence(ctx, "id"))
	saves("outdated", 10, false)
	must(secrets.Delete(ctx, base, metav1.DeleteOptions{}))
	saves("deleted", 10, false)
	saves("grown", state.ChunkSize+1, true)
	saves("shrunk", 10, false)
	if err := b.Relayed(false).Save(ctx, make([]byte, state.ChunkSize+1)); !result.TooLarge(fmt.Sprint(err)) {
		t.Errorf("for a runtime without chunks: %v", err)
	}

	_, err := secrets.Create(ctx, &corev1.Secret{Name: second, Data: map[string][]byte{state.DataKey: []byte("of x-part-1")}}, metav1.CreateOptions{})
	must(err)
	_, err = relayed.Load(ctx)
	must(err)
	saves("beside another state", 10, true)
	if err := relayed.Save(ctx, make([]byte, state.ChunkSize+1)); err == nil {
		t.Error("a chunk has overwritten the other state")
	}
}

func testOvertaken(t *testing.T, b *kubernetes.Backend) {
	ctx, own := t.Context(), b.Relayed(false)
	othersSave := func(text string) error {
		other := b.Relayed(false)
		_, err := other.Load(ctx)
		return errors.Join(err, other.Save(ctx, []byte(text)))
	}
	held, err := b.Lock(ctx)
	if err := errors.Join(err, own.Acquire(ctx, lock.Info{ID: "own"}, held.Holder), othersSave("without the lock"), own.Save(ctx, []byte("1"))); err != nil {
		t.Fatalf("while the lock is ours: %v", err)
	}
	if err := errors.Join(b.Acquire(ctx, lock.Info{ID: "other"}, "own"), b.Fence(ctx, "own"), own.Save(ctx, []byte("2"))); err != nil {
		t.Fatalf("while the data is ours: %v", err)
	}
	if err := own.CheckUnchanged(ctx); !errors.Is(err, lock.ErrHeld) {
		t.Errorf("a push while the other run may still write: %v", err)
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	_, _ = own.Save(ended, []byte("late")), own.Save(ended, []byte("never"))
	_, err = b.Release(ctx, "other", nil)
	if err := errors.Join(err, othersSave("late"), own.CheckUnchanged(ctx)); err != nil {
		t.Errorf("a push after a failed write that has arrived: %v", err)
	}
	if err := errors.Join(othersSave("3"), own.Save(ctx, []byte("3")), othersSave("other")); err != nil {
		t.Fatalf("a write that has arrived already: %v", err)
	}
	for range 2 {
		err := own.Save(ctx, []byte("4"))
		if stored, _ := own.Load(ctx); !errors.Is(err, backend.ErrOvertaken) || string(stored) != "other" {
			t.Errorf("the state is %q: %v", stored, err)
		}
	}
}
