//go:build integration

package lock_test

import (
	"context"
	"strings"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

func newObject(t *testing.T) object {
	t.Helper()
	server := kubetest.Shared(t)
	return object{naming.Object{Kind: naming.Machine, Namespace: server.Namespace(t), Name: "worker", Cluster: "prod"}, server.Clientset()}
}

// TestCheckLive gets each verdict from a real API server.
func TestCheckLive(t *testing.T) {
	const other, gone = "captf-m-other-apply-a1-0a1b2c-x7k2p", corev1.PodPhase("")
	for name, test := range map[string]struct {
		host        string // of the holder; if empty, the object's own pod
		change      func(*coordinationv1.Lease)
		phase       corev1.PodPhase // of the pod with that name
		terminating bool
		elsewhere   bool // the pod is in another namespace
		want        lock.Verdict
		pod         lock.PodPhase
	}{
		"no holder":    {change: func(l *coordinationv1.Lease) { l.Spec.HolderIdentity = nil }, phase: corev1.PodRunning, want: lock.Free},
		"empty holder": {change: func(l *coordinationv1.Lease) { *l.Spec.HolderIdentity = "" }, phase: corev1.PodRunning, want: lock.Free},

		"pending":             {phase: corev1.PodPending, want: lock.Alive, pod: lock.PodPending},
		"running":             {phase: corev1.PodRunning, want: lock.Alive, pod: lock.PodRunning},
		"running for 30 days": {change: monthOld, phase: corev1.PodRunning, want: lock.Alive, pod: lock.PodRunning},
		"node out of reach":   {phase: corev1.PodUnknown, want: lock.Alive, pod: lock.PodUnknown},
		"terminating":         {phase: corev1.PodRunning, terminating: true, want: lock.Alive, pod: lock.PodRunning},
		"succeeded":           {phase: corev1.PodSucceeded, want: lock.Stale, pod: lock.PodSucceeded},
		"failed":              {phase: corev1.PodFailed, want: lock.Stale, pod: lock.PodFailed},
		"gone":                {phase: gone, want: lock.Stale, pod: lock.PodNotFound},
		"in another place":    {phase: corev1.PodRunning, elsewhere: true, want: lock.Stale, pod: lock.PodNotFound},
		"workstation":         {host: "laptop", want: lock.Foreign},
		"other object's":      {host: other, phase: corev1.PodFailed, want: lock.Foreign},
		"other object's gone": {host: other, want: lock.Foreign},
		"no lock info":        {change: func(l *coordinationv1.Lease) { l.Annotations = nil }, want: lock.Foreign},
		"not lock info":       {change: func(l *coordinationv1.Lease) { l.Annotations[lock.InfoAnnotation] = "{" }, want: lock.Foreign},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newObject(t)
			host, namespace := test.host, o.Namespace
			if host == "" {
				host = o.pod(t)
			}
			if test.elsewhere {
				namespace = kubetest.Shared(t).Namespace(t)
			}
			if test.phase != gone {
				o.run(t, namespace, host, test.phase, test.terminating)
			}
			lease := held(lockID, host)
			if test.change != nil {
				test.change(lease)
			}
			o.hold(t, lease)
			found := must[lock.Finding](t)(o.check(t.Context(), o.client))
			if found.Verdict != test.want || found.Pod != test.pod {
				t.Errorf("verdict %s by pod %q, want %s by %q", found.Verdict, found.Pod, test.want, test.pod)
			}
			if found.Lock.Held() && found.Lock.Version() == "none" {
				t.Error("a lock that is held has no version")
			}
		})
	}
	t.Run("no Lease", func(t *testing.T) {
		o := newObject(t)
		found := must[lock.Finding](t)(o.check(t.Context(), o.client))
		if found.Verdict != lock.Free || found.Lock.Version() != "none" {
			t.Errorf("%+v, want it free, and never taken", found)
		}
	})
}

// monthOld makes the lock a month older.
func monthOld(lease *coordinationv1.Lease) {
	lease.Annotations[lock.InfoAnnotation] = strings.Replace(lease.Annotations[lock.InfoAnnotation], "2026-11-30", "2026-10-31", 1)
}

// TestCheckLiveAborts checks that there is no verdict if the server does not say whether the pod is
// gone.
func TestCheckLiveAborts(t *testing.T) {
	o := newObject(t)
	o.hold(t, held(lockID, o.pod(t)))
	rule := func(group, resource string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{APIGroups: []string{group}, Resources: []string{resource}, Verbs: []string{"get"}}
	}
	for name, test := range map[string]struct {
		rule rbacv1.PolicyRule
		says string
	}{
		"pods may not be read":   {rule("coordination.k8s.io", "leases"), "read the holder's pod " + o.pod(t)},
		"leases may not be read": {rule("", "pods"), "get lease " + o.lease()},
	} {
		config := kubetest.Shared(t).Kubeconfig(t, o.Namespace, []rbacv1.PolicyRule{test.rule})
		found, err := o.check(t.Context(), clientOf(t, config))
		if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), test.says) || found.Verdict != "" {
			t.Errorf("%s: verdict %q, error %v", name, found.Verdict, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // no response will come
	if found, err := o.check(ctx, o.client); err == nil || found.Verdict != "" {
		t.Errorf("no answer: verdict %q, error %v", found.Verdict, err)
	}
}

func clientOf(t *testing.T, kubeconfig string) kubernetes.Interface {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	return client
}
