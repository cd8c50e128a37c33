package main

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/captf/captf-runner/runner/launch"
)

const finalizer = "example.captf.io/destroy"

type reconciler struct {
	client.Client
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
		return ctrl.Result{}, r.Patch(ctx, w, patch) // the change brings us back
	}
	spec, err := w.launchSpec(r.runnerImage)
	if err != nil || !controllerutil.ContainsFinalizer(w, finalizer) {
		return ctrl.Result{}, err
	}

	status, err := r.launcher.Reconcile(ctx, spec)
	if status.Gone {
		controllerutil.RemoveFinalizer(w, finalizer)
		return ctrl.Result{}, client.IgnoreNotFound(r.Patch(ctx, w, patch))
	}
	for _, c := range status.Conditions {
		c.ObservedGeneration = w.Generation
		meta.SetStatusCondition(&w.Status.Conditions, c)
	}
	w.Status.Applied = w.Status.Applied || meta.IsStatusConditionTrue(status.Conditions, launch.ConditionReady)
	if outputs := status.Outputs(); outputs != nil {
		w.Status.Outputs = w.Spec.shown(outputs)
	}
	if status.Plan != nil {
		w.Status.Plan = status.Plan.Hash
	} else if meta.FindStatusCondition(status.Conditions, launch.ConditionReady) != nil {
		w.Status.Plan = ""
	}
	if !equality.Semantic.DeepEqual(before.Status, w.Status) {
		if unsaved := r.Status().Update(ctx, w); !apierrors.IsConflict(unsaved) { // a newer version brings us back
			err = errors.Join(err, unsaved)
		}
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: status.After}, nil
}
