package push

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/chunked"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// write stores the pushed state in the state's Secrets, and deletes those that it no longer needs. Each update or
// delete fails if the Secret has changed since set was read and backed up.
func (r Request) write(ctx context.Context, set *chunks.Set) error {
	labels, err := r.Labels()
	if err != nil {
		return err
	}
	suffix, old := naming.Suffix(r.Object), map[int]metav1.ObjectMeta{}
	for _, secret := range set.Found {
		part, _ := naming.StatePart(suffix, secret.Name)
		old[part] = *secret.ObjectMeta.DeepCopy()
	}
	put := func(part int, data []byte) (err error) {
		meta, exists := old[part]
		secret := &corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{state.DataKey: data}}
		secret.Name = naming.StateSecret(suffix, part)
		for key, value := range labels {
			metav1.SetMetaDataLabel(&secret.ObjectMeta, key, value)
		}
		metav1.SetMetaDataAnnotation(&secret.ObjectMeta, "encoding", "gzip")
		// the inputs from which the pushed state was made are not known
		delete(secret.Annotations, state.AnnotationInputsHash)
		if exists {
			_, err = r.Clients.Secrets.Update(ctx, secret, metav1.UpdateOptions{})
		} else {
			_, err = r.Clients.Secrets.Create(ctx, secret, metav1.CreateOptions{})
		}
		if err != nil {
			return fmt.Errorf("write secret %s: %w", secret.Name, err)
		}
		return nil
	}
	remove := func(part int) error {
		kept := &metav1.Preconditions{ResourceVersion: new(old[part].ResourceVersion)}
		if err := r.Clients.Secrets.Delete(ctx, old[part].Name, metav1.DeleteOptions{Preconditions: kept}); err != nil {
			return fmt.Errorf("delete secret %s: %w", old[part].Name, err)
		}
		return nil
	}
	return chunked.Write(chunked.Split(r.File.compressed), maps.Keys(old), put, remove)
}
