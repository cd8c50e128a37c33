package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// The API version and the kind of Workspace, the custom resource of examples/controller.
const (
	workspaceVersion             = "example.captf.io/v1alpha1"
	workspaceKind    naming.Kind = "Workspace.example.captf.io"
)

// workspace has the fields of a Workspace that captf reads.
type workspace struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		TakeOver bool `json:"takeOver"`
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
		Plan       string             `json:"plan"`
	} `json:"status"`
}

// object returns the identity of the Workspace's stack, from which the names of its Secrets are derived. With
// spec.takeOver, that is the stack which captf launch has created under the same name.
func (w workspace) object() naming.Object {
	o := naming.Object{Kind: workspaceKind, Namespace: w.Namespace, Name: w.Name}
	if w.Spec.TakeOver {
		o.Kind = naming.Cluster
	}
	return o
}

func (cl *cluster) workspaces() string {
	return "/apis/" + workspaceVersion + "/namespaces/" + cl.namespace + "/workspaces"
}

func (cl *cluster) workspace(ctx context.Context, name string) (w workspace, err error) {
	answer := cl.client.CoreV1().RESTClient().Get().AbsPath(cl.workspaces(), name).SetHeader("Accept", "application/json").Do(ctx)
	body, _ := answer.Raw() // use answer.Error instead, which has the server's message
	err = cmp.Or(answer.Error(), json.Unmarshal(body, &w))
	if err != nil {
		return w, fmt.Errorf("read Workspace %s: %w", name, err)
	}
	return w, nil
}

// orWorkspace returns the stack of the Workspace that arg names, for which nothing may be stored yet. If it finds no
// such Workspace, it returns the error noMatch.
func (cl *cluster) orWorkspace(ctx context.Context, arg string, noMatch error) (naming.Object, error) {
	name, ok := workspaceName(arg)
	if !ok {
		return naming.Object{}, noMatch
	}
	w, err := cl.workspace(ctx, name)
	if err != nil {
		return naming.Object{}, noMatch
	}
	return w.object(), nil
}

// conditions returns the status conditions of the Workspace that has the stack's name, or nil if there is none. It also
// looks for that Workspace if the stack is one of captf launch, because a Workspace may have taken the stack over.
func (cl *cluster) conditions(ctx context.Context, o naming.Object) ([]metav1.Condition, error) {
	if o.Kind != workspaceKind && o.Kind != naming.Cluster {
		return nil, nil
	}
	w, err := cl.workspace(ctx, o.Name)
	// Most stacks of captf launch have no Workspace, so ignore any error for them.
	if apierrors.IsNotFound(err) || err != nil && o.Kind == naming.Cluster {
		return nil, nil
	}
	return w.Status.Conditions, err
}
