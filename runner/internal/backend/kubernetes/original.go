package kubernetes

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// ErrUnrecorded means that the pod has passed the check of [Backend.ClaimJob], but its UID could not be recorded.
var ErrUnrecorded = errors.New("the pod's UID could not be recorded")

// ClaimJob records the pod's identity on the config Secret of its Job. It returns an error if that Secret shows the pod
// to be a copy, as the restore of a cluster backup makes, which must not run the operation again. namespace is the
// pod's own, because the backend settings of a pod that was restored elsewhere still name the old namespace.
func (b *Backend) ClaimJob(ctx context.Context, namespace string, pod original.Pod) error {
	secrets := b.SecretsIn(namespace)
	name := original.ConfigSecret(pod.Job)
	for {
		secret, err := secrets.Get(ctx, name, metav1.GetOptions{})
		// The pod has mounted this Secret, so a launcher must have deleted it since, together with what was recorded on
		// it.
		if absent.Is(err) {
			return refusedCopy(fmt.Errorf("secret %s is gone, so job %s has ended or was deleted, and this pod may be a copy", name, pod.Job))
		}
		if err != nil {
			return classified(fmt.Errorf("get secret %s: %w", name, err))
		}
		if err := pod.Check(secret.ObjectMeta); err != nil {
			return refusedCopy(err)
		}
		for key, value := range pod.Record(secret.UID) {
			metav1.SetMetaDataAnnotation(&secret.ObjectMeta, key, value)
		}
		_, err = secrets.Update(ctx, secret, metav1.UpdateOptions{})
		switch {
		case apierrors.IsConflict(err), absent.Is(err):
		case err != nil:
			return fmt.Errorf("%w in secret %s: %w", ErrUnrecorded, name, err)
		default:
			return nil
		}
	}
}

func refusedCopy(evidence error) error {
	return failure.New(result.ReasonCopy, "", fmt.Errorf(
		"%w: a copy, such as the restore of a cluster makes, changes nothing; if the operation is still wanted, launch it again", evidence))
}
