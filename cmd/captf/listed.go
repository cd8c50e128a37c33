package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// listedSecrets is a Secrets client that answers the List calls for states, backups and rescue sets from a single list
// of the namespace's metadata, made in advance. The API server goes through the whole namespace for each list, so
// reading n states would otherwise cost n².
//
// List returns only the Secrets of a state with their data. It returns the Secrets of backups and rescue sets without
// data, and callers get them by name if their content matters.
type listedSecrets struct {
	launch.Secrets
	names map[string]bool
	// byLabel has the Secrets for each value of the labels in [indexed], by LABEL=VALUE.
	byLabel map[string][]metav1.ObjectMeta
}

var indexed = []string{naming.LabelStateSuffix, naming.LabelCopySuffix, naming.LabelRescue}

// listed returns a copy of cl whose Secrets client is a [listedSecrets], for reading many states of the namespace.
func (cl *cluster) listed(ctx context.Context) (*cluster, error) {
	all, err := cl.inventory().Secrets(ctx, "") // list all Secrets, since one of a state may have lost its labels
	if err != nil {
		return nil, err
	}
	s := listedSecrets{Secrets: cl.Secrets, names: map[string]bool{}, byLabel: map[string][]metav1.ObjectMeta{}}
	for _, secret := range all {
		s.names[secret.Name] = true
		for _, label := range indexed {
			key := label + "=" + secret.Labels[label]
			s.byLabel[key] = append(s.byLabel[key], secret.ObjectMeta)
		}
	}
	other := *cl
	other.Secrets, other.listing = s, true
	return &other, nil
}

func (s listedSecrets) Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error) {
	if !s.names[name] {
		return nil, apierrors.NewNotFound(corev1.Resource("secrets"), name)
	}
	return s.Secrets.Get(ctx, name, opts)
}

func (s listedSecrets) List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error) {
	selector, err := labels.Parse(opts.LabelSelector)
	if err != nil {
		return nil, err
	}
	for _, label := range indexed {
		value, required := selector.RequiresExactMatch(label)
		candidates := s.byLabel[label+"="+value]
		switch {
		case !required:
		case label == naming.LabelStateSuffix:
			return s.withData(ctx, withoutData(candidates, selector))
		default:
			return withoutData(candidates, selector), nil
		}
	}
	return s.Secrets.List(ctx, opts)
}

func withoutData(candidates []metav1.ObjectMeta, selector labels.Selector) *corev1.SecretList {
	list := &corev1.SecretList{}
	for _, meta := range candidates {
		if selector.Matches(labels.Set(meta.Labels)) {
			list.Items = append(list.Items, corev1.Secret{ObjectMeta: meta})
		}
	}
	return list
}

// withData gets each listed Secret with its data. It leaves out those that were deleted since the list.
func (s listedSecrets) withData(ctx context.Context, listed *corev1.SecretList) (*corev1.SecretList, error) {
	list := &corev1.SecretList{}
	for _, item := range listed.Items {
		secret, err := s.Secrets.Get(ctx, item.Name, metav1.GetOptions{})
		switch {
		case absent.Is(err):
		case err != nil:
			return nil, err
		default:
			list.Items = append(list.Items, *secret)
		}
	}
	return list, nil
}
