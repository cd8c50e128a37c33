package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cenkalti/backoff/v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/kube"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Relayed reads and writes the state in place of the runtime's kubernetes backend. It is not safe for concurrent use.
type Relayed struct {
	*Backend
	splits bool           // the runtime reads a state of several Secrets
	known  []*kube.Secret // the chunks as they were last read or written
}

// Relayed returns the state for a relay. splits is [backend.CanChunk] for the runtime.
func (b *Backend) Relayed(splits bool) *Relayed { return &Relayed{Backend: b, splits: splits} }

// Load returns the joined chunks, or nil if there is no state.
func (r *Relayed) Load(ctx context.Context) (compressed []byte, _ error) {
	var chunks []*kube.Secret
	for part := 0; part == 0 || r.splits; part++ {
		secret, err := r.state.Get(ctx, naming.StateSecret(r.suffix, part))
		if err != nil {
			return nil, err
		}
		if secret == nil || r.isForeign(part, secret) {
			break
		}
		chunks = append(chunks, secret)
		compressed = append(compressed, secret.Data[state.DataKey]...)
	}
	r.known = chunks
	return compressed, nil
}

// isForeign reports whether a Secret with the name of a chunk is another state, whose suffix ends in -part-1 or the like.
func (r *Relayed) isForeign(part int, secret *kube.Secret) bool {
	return part > 0 && secret.Labels[naming.LabelStateSuffix] != r.suffix
}

// Save writes the chunks in the order in which a runtime does, which is what a repair of a torn state expects. A state
// that is not split and too large gets the API server's refusal.
func (r *Relayed) Save(ctx context.Context, compressed []byte) error {
	chunks := [][]byte{compressed}
	if r.splits {
		chunks = slices.Collect(slices.Chunk(compressed, state.ChunkSize))
	}
	for part, data := range chunks {
		if err := r.saveChunk(ctx, part, data); err != nil {
			return err
		}
	}
	for part := len(r.known) - 1; part >= len(chunks); part-- { // last first, to leave no gap
		name := naming.StateSecret(r.suffix, part)
		if err := r.secrets.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !absent.Is(err) {
			return fmt.Errorf("delete %s: %w", r.where(name), err)
		}
		r.known = r.known[:part]
	}
	return nil
}

// saveChunk writes over the last known version, and reads again only if that is outdated. A write that is still on its
// way when the pod dies names a version too, so [Backend.Fence] keeps it out.
func (r *Relayed) saveChunk(ctx context.Context, part int, data []byte) error {
	name := naming.StateSecret(r.suffix, part)
	var current *kube.Secret
	if part < len(r.known) {
		current = r.known[part]
	}
	isOutdated := false
	written, err := backoff.RetryWithData(func() (written *kube.Secret, err error) {
		if isOutdated {
			current, err = r.state.Get(ctx, name)
		}
		if err == nil && current != nil && r.isForeign(part, current) {
			err = errors.New("it belongs to another state")
		}
		if err == nil {
			written, err = r.write(ctx, name, current, data)
		}
		isOutdated = apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) || absent.Is(err)
		if err != nil && !isOutdated {
			return nil, backoff.Permanent(err)
		}
		return written, err
	}, backoff.WithContext(lock.SwapPauses(), ctx))
	if err != nil {
		return fmt.Errorf("write %s: %w", r.where(name), err)
	}
	if part < len(r.known) {
		r.known[part] = written
	} else {
		r.known = append(r.known, written)
	}
	return nil
}

// write keeps all else that the current Secret has. That is nil if there is none.
func (r *Relayed) write(ctx context.Context, name string, current *kube.Secret, data []byte) (*kube.Secret, error) {
	if current == nil {
		meta := metav1.ObjectMeta{Name: name, Labels: naming.BackendSelector(r.suffix, r.labels), Annotations: map[string]string{"encoding": "gzip"}}
		return r.secrets.Create(ctx, &kube.Secret{ObjectMeta: meta, Data: map[string][]byte{state.DataKey: data}}, metav1.CreateOptions{})
	}
	next := *current
	next.Data = map[string][]byte{}
	maps.Copy(next.Data, current.Data)
	next.Data[state.DataKey] = data
	return r.secrets.Update(ctx, &next, metav1.UpdateOptions{})
}
