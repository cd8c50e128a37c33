package main

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/captf/captf-runner/runner/launch"
)

const finalizer = "example.captf.io/destroy"

type reconciler struct {
	client.Client
	live        client.Reader // reads from the API server, without a cache
	launcher    *launch.Launcher
	runnerImage string
}

func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	w := &Workspace{}
	if err := r.Get(ctx, req.NamespacedName, w); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	before := w.DeepCopy()
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if w.DeletionTimestamp == nil && controllerutil.AddFinalizer(w, finalizer) {
		return ctrl.Result{}, r.Patch(ctx, w, patch) // the patch triggers another reconcile
	}
	spec, err := w.launchSpec(r.runnerImage)
	if err != nil || !controllerutil.ContainsFinalizer(w, finalizer) {
		return ctrl.Result{}, err
	}
	spec.Reread = func(ctx context.Context) (metav1.Object, error) { return r.reread(ctx, w) }
	spec.Peers = func(ctx context.Context) ([]launch.Spec, error) { return r.peers(ctx, w.Namespace) }

	status, err := r.launcher.Reconcile(ctx, spec)
	if status.Gone {
		controllerutil.RemoveFinalizer(w, finalizer)
		return ctrl.Result{}, client.IgnoreNotFound(r.Patch(ctx, w, patch))
	}
	for _, c := range status.Conditions {
		meta.SetStatusCondition(&w.Status.Conditions, c)
	}
	w.Status.ApplyStarted = status.ApplyStarted
	w.Status.Applied = w.Status.Applied || meta.IsStatusConditionTrue(status.Conditions, launch.ConditionReady)
	if outputs := status.Outputs(); outputs != nil {
		w.Status.Outputs = w.Spec.shown(outputs)
	}
	if status.Questions != nil {
		w.Status.Questions = nil
		for _, q := range status.Questions {
			w.Status.Questions = append(w.Status.Questions, Question(q))
		}
	}
	if status.Plan != nil {
		w.Status.Plan = status.Plan.Hash
	} else if meta.FindStatusCondition(status.Conditions, launch.ConditionReady) != nil {
		w.Status.Plan = ""
	}
	if !equality.Semantic.DeepEqual(before.Status, w.Status) {
		// A conflict is no error: the newer version of the Workspace triggers another reconcile.
		if unsaved := r.Status().Update(ctx, w); !apierrors.IsConflict(unsaved) {
			err = errors.Join(err, unsaved)
		}
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: status.After}, nil
}

// reread reads a Workspace from the API server, without a cache. It uses a list by name, which costs the same as a get,
// and needs no further permission.
func (r *reconciler) reread(ctx context.Context, w *Workspace) (metav1.Object, error) {
	var list WorkspaceList
	if err := r.live.List(ctx, &list, client.InNamespace(w.Namespace), client.MatchingFields{"metadata.name": w.Name}); err != nil {
		return nil, err
	}
	if len(list.Items) == 0 {
		return nil, apierrors.NewNotFound(groupVersion.WithResource("workspaces").GroupResource(), w.Name)
	}
	return &list.Items[0], nil
}

func (r *reconciler) peers(ctx context.Context, namespace string) ([]launch.Spec, error) {
	var list WorkspaceList
	if err := r.live.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		return nil, err
	}
	var specs []launch.Spec
	for _, w := range list.Items {
		spec, _ := w.launchSpec(r.runnerImage) // only building spec.Files can fail, and a peer needs none
		specs = append(specs, spec)
	}
	return specs, nil
}
