// Package crd finds out whether an object is being deleted together with its CustomResourceDefinition.
//
// Deleting a CRD deletes its objects in every namespace, and each of them looks as if a person had deleted it. A
// controller that has only a Role cannot read the CRD. But the API server refuses to create an object of a CRD that is
// being deleted, and says why, so this package creates one as a dry run.
package crd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// Terminating reports whether the CRD of an object's kind is being deleted. It returns an error if the API server's
// answer does not show that, for example because the client may not create such objects.
func Terminating(ctx context.Context, client rest.Interface, object corev1.ObjectReference) (bool, error) {
	if !strings.Contains(object.GroupVersionKind().Group, ".") {
		return false, nil // a built-in kind: the group of every CRD has a dot
	}
	resource, err := findResource(ctx, client, object)
	if err != nil || resource == nil {
		return false, err
	}
	// The object has no name, so that validation refuses it before any quota or validating policy can.
	nameless, _ := json.Marshal(metav1.TypeMeta{APIVersion: object.APIVersion, Kind: object.Kind}) // cannot fail for strings
	answer := client.Post().AbsPath("/apis", object.APIVersion).
		NamespaceIfScoped(object.Namespace, resource.Namespaced).Resource(resource.Name).
		Param("dryRun", metav1.DryRunAll).SetHeader("Content-Type", "application/json").Body(nameless).Do(ctx).Error()
	terminating, known := judge(answer)
	switch {
	case known:
		return terminating, nil
	case apierrors.IsForbidden(answer):
		return false, fmt.Errorf("give the controller the right to create %s, which it needs for a dry run: %w", resource.Name, answer)
	}
	return false, fmt.Errorf("create one of %s as a dry run: %w", resource.Name, answer)
}

// judge reads the API server's answer to the dry run. The server checks the client's rights first, then the CRD, and
// then the namespace, the webhooks and the object. So only an answer from one of the last three proves that the CRD stays.
func judge(answer error) (terminating, known bool) {
	switch {
	case answer == nil:
		return false, true
	case strings.Contains(answer.Error(), "custom resource definition is terminating"): // this error has no cause of its own
		return true, true
	}
	fromNamespace := apierrors.HasStatusCause(answer, corev1.NamespaceTerminatingCause)
	fromWebhook := strings.Contains(answer.Error(), "admission webhook") || strings.Contains(answer.Error(), "failed calling webhook")
	return false, fromNamespace || fromWebhook || apierrors.IsInvalid(answer)
}

// findResource returns the resource of an object's kind, or nil if the API server has no such kind. A CRD is removed
// only after all its objects, so if the kind is unknown, the object is not being deleted with its CRD here.
func findResource(ctx context.Context, client rest.Interface, object corev1.ObjectReference) (*metav1.APIResource, error) {
	// Ask for the groups first. The 404 for an unknown group looks like that of a load balancer without a server.
	var groups metav1.APIGroupList
	if err := client.Get().AbsPath("/apis").Do(ctx).Into(&groups); err != nil {
		return nil, fmt.Errorf("list the API groups: %w", err)
	}
	group := object.GroupVersionKind().Group
	if !slices.ContainsFunc(groups.Groups, func(g metav1.APIGroup) bool { return g.Name == group }) {
		return nil, nil
	}
	var list metav1.APIResourceList
	if err := client.Get().AbsPath("/apis", object.APIVersion).Do(ctx).Into(&list); err != nil {
		return nil, fmt.Errorf("list the resources of %s: %w", object.APIVersion, err)
	}
	for _, resource := range list.APIResources {
		isSubresource := strings.Contains(resource.Name, "/")
		if resource.Kind == object.Kind && !isSubresource {
			return &resource, nil
		}
	}
	return nil, nil
}
