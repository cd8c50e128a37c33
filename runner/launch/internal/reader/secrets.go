package reader

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// watchedSecrets is the [Secrets] client of one pass. Its List takes the names from the watch, which has only metadata,
// and then reads each Secret by its name. A list is never older than any Secret that was read or written before.
type watchedSecrets struct {
	Secrets
	informer *informer[*metav1.PartialObjectMetadata]
	suffix   string
	// cached is shared with the other passes of the session.
	cached map[string]*corev1.Secret
	// listed has the lists that the watch has answered. written has the resource version of each Secret that the pass
	// has written, by name.
	listed  []listing
	written map[string]string
	// behind is true once the watch has failed to answer, so that the pass waits for it only once.
	behind bool
	// unconfirmable is true once a list has come from the API server instead of the watch. confirm cannot check such a
	// list.
	unconfirmable bool
}

type listing struct {
	selector labels.Selector
	found    []*metav1.PartialObjectMetadata
}

// List lists the Secrets with the help of the watch. If the watch is behind, it asks the API server instead, so that
// the result is always a consistent snapshot.
func (s *watchedSecrets) List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error) {
	list, err := s.listByName(ctx, opts)
	if errors.Is(err, ErrUnproven) {
		s.unconfirmable = true
		return s.Secrets.List(ctx, opts)
	}
	return list, err
}

func (s *watchedSecrets) listByName(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error) {
	selector, err := labels.Parse(opts.LabelSelector)
	if err != nil || opts.Continue != "" || opts.FieldSelector != "" {
		return nil, ErrUnproven
	}
	names, err := s.names(ctx, selector)
	if err != nil || len(names) > maxByName {
		return nil, ErrUnproven
	}
	list := &corev1.SecretList{}
	for _, name := range names {
		secret := s.cached[name.Name]
		if secret == nil || secret.ResourceVersion != name.ResourceVersion {
			secret, err = s.Get(ctx, name.Name, metav1.GetOptions{})
		}
		switch {
		case absent.Is(err), err == nil && secret.ResourceVersion != name.ResourceVersion:
			return nil, ErrUnproven
		case err != nil:
			return nil, err
		}
		list.Items = append(list.Items, *secret.DeepCopy())
	}
	s.listed = append(s.listed, listing{selector, names})
	return list, nil
}

// maxByName is the most Secrets that a list reads one by one. A longer list goes to the API server, which returns it in
// pages, so that the caller can stop early.
const maxByName = 32

// names returns the metadata of the Secrets that match the selector, from the watch. In a list of rescue sets it leaves
// out those of other objects, which no selector can do, because only their names tell whose they are.
func (s *watchedSecrets) names(ctx context.Context, selector labels.Selector) ([]*metav1.PartialObjectMetadata, error) {
	if s.behind {
		return nil, ErrUnproven
	}
	names, err := s.informer.matching(ctx, selector)
	s.behind = err != nil
	_, rescues := selector.RequiresExactMatch(naming.LabelRescue)
	if !rescues {
		return names, err
	}
	return slices.DeleteFunc(names, func(m *metav1.PartialObjectMetadata) bool {
		_, _, ours := naming.RescuePart(s.suffix, m.Name)
		return !ours
	}), err
}

// confirm returns [ErrUnproven] unless every list that the watch has answered would still have the same result, apart
// from the pass's own writes. Call it after a write: it waits until the watch has seen that write, and so misses no
// change that came before it.
func (s *watchedSecrets) confirm(ctx context.Context) error {
	own := func(m *metav1.PartialObjectMetadata) bool { return s.written[m.Name] != "" }
	same := func(a, b *metav1.PartialObjectMetadata) bool { return a.ResourceVersion == b.ResourceVersion }
	for _, l := range s.listed {
		now, err := s.names(ctx, l.selector)
		now = slices.DeleteFunc(now, func(m *metav1.PartialObjectMetadata) bool { return s.written[m.Name] == m.ResourceVersion })
		if err != nil || !slices.EqualFunc(now, slices.DeleteFunc(slices.Clone(l.found), own), same) {
			return ErrUnproven
		}
	}
	return nil
}

func (s *watchedSecrets) Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error) {
	return s.read(s.Secrets.Get(ctx, name, opts))
}

func (s *watchedSecrets) Create(ctx context.Context, secret *corev1.Secret, opts metav1.CreateOptions) (*corev1.Secret, error) {
	return s.wrote(s.Secrets.Create(ctx, secret, opts))
}

func (s *watchedSecrets) Update(ctx context.Context, secret *corev1.Secret, opts metav1.UpdateOptions) (*corev1.Secret, error) {
	return s.wrote(s.Secrets.Update(ctx, secret, opts))
}

func (s *watchedSecrets) Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*corev1.Secret, error) {
	return s.wrote(s.Secrets.Patch(ctx, name, pt, data, opts, subresources...))
}

func (s *watchedSecrets) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	delete(s.cached, name)
	return s.Secrets.Delete(ctx, name, opts)
}

func (s *watchedSecrets) read(secret *corev1.Secret, err error) (*corev1.Secret, error) {
	if err == nil {
		s.cached[secret.Name] = secret.DeepCopy()
		s.informer.expect(secret.ResourceVersion)
	}
	return secret, err
}

func (s *watchedSecrets) wrote(secret *corev1.Secret, err error) (*corev1.Secret, error) {
	if err == nil {
		s.written[secret.Name] = secret.ResourceVersion
	}
	return s.read(secret, err)
}
