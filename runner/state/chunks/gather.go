package chunks

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/page"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// gatherTries is how often a state is read before giving up because chunks keep appearing.
const gatherTries = 4

// errAppeared means that a chunk was created after the others were listed.
var errAppeared = errors.New("it is being written: try again in the next pass")

// Gather reads the Secrets of the object's state. If there are none, it returns an empty set. The
// error is that of [naming.Object.Validate] or of the API server, or says that the state kept
// changing while it was read.
func (a API) Gather(ctx context.Context, object naming.Object) (*Set, error) {
	if err := object.Validate(); err != nil {
		return nil, fmt.Errorf("gather the state: %w", err)
	}
	var set *Set
	var err error
	for range gatherTries {
		if set, err = a.gather(ctx, object); !errors.Is(err, errAppeared) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("gather the state of %s: %w", object, err)
	}
	return set, nil
}

// GatherByName reads the chunks one by one, up to the first that is missing, whatever their labels.
// Unlike [API.Gather] it costs the same in a namespace of any size. But it is no snapshot, and
// misses stray Secrets that would confuse a runtime: start no Job on what it returns.
func (a API) GatherByName(ctx context.Context, object naming.Object) (*Set, error) {
	set := &Set{Object: object}
	for part := range state.MaxChunks + 1 {
		secret, err := a.Secrets.Get(ctx, naming.StateSecret(naming.Suffix(object), part), metav1.GetOptions{})
		if absent.Is(err) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("gather the state of %s: %w", object, err)
		}
		set.Found = append(set.Found, *secret)
	}
	return set, nil
}

func (a API) gather(ctx context.Context, object naming.Object) (*Set, error) {
	// Stop reading once there are more Secrets than a state may have.
	selector := labels.SelectorFromSet(naming.StateSelector(naming.Suffix(object))).String()
	found, err := page.Secrets(ctx, a.Secrets, selector, state.MaxChunks)
	if err != nil {
		return nil, fmt.Errorf("list secrets: %w", err)
	}
	set := &Set{Object: object, Found: found}
	return set, a.findHidden(ctx, set)
}

// findHidden looks by name for chunks that the list did not return: those missing in between, and
// the one after the last.
func (a API) findHidden(ctx context.Context, set *Set) error {
	if len(set.Found) > state.MaxChunks {
		return nil
	}
	suffix := naming.Suffix(set.Object)
	there, last := map[int]bool{}, -1
	for _, secret := range set.Found {
		if part, ok := naming.StatePart(suffix, secret.Name); ok {
			there[part] = true
			last = max(last, min(part, state.MaxChunks))
		}
	}
	for part := 0; part <= last+1; part++ {
		if there[part] {
			continue
		}
		secret, err := a.hidden(ctx, suffix, part)
		if err != nil {
			return err
		}
		if secret != nil {
			set.Hidden = append(set.Hidden, *secret)
			last = max(last, min(part, state.MaxChunks))
		}
	}
	return nil
}

// hidden reads a chunk that the list did not return. It returns nil if the chunk does not exist. If
// its labels match, it was created after the list, which is therefore out of date: the error is
// errAppeared.
func (a API) hidden(ctx context.Context, suffix string, part int) (*corev1.Secret, error) {
	name := naming.StateSecret(suffix, part)
	secret, err := a.Secrets.Get(ctx, name, metav1.GetOptions{})
	switch {
	case absent.Is(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("get secret %s: %w", name, err)
	}
	if _, isHidden := naming.Unselected(naming.StateSelector(suffix), secret.Labels); !isHidden {
		return nil, fmt.Errorf("secret %s: %w", name, errAppeared)
	}
	return secret, nil
}
