package launch

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// planKeySize is the length in bytes of a newly created key for plan hashes.
const planKeySize = 32

// render returns the data of the Job's config Secrets.
func (p *pass) render(ctx context.Context) ([]map[string][]byte, error) {
	files, err := p.files(ctx)
	if err != nil {
		return nil, fmt.Errorf("render the root: %w", err)
	}
	return spread(files)
}

// config returns the Secrets with the rendered root of the Job.
func (p *pass) config(o Order, data []map[string][]byte) ([]*corev1.Secret, error) {
	marks, err := labels(p.id)
	if err != nil {
		return nil, err
	}
	config := metav1.ObjectMeta{
		Name: configName(o.Name), Namespace: p.id.Namespace, Labels: with(marks, LabelConfig, o.Name), OwnerReferences: o.owners(),
		// The time makes every write a new version, which takeBack relies on.
		Annotations: map[string]string{AnnotationWritten: p.now().UTC().Format(time.RFC3339Nano)},
	}
	if o.Template.KeepApplied && o.Desired.Op == naming.Apply {
		record := o.Template.record()
		record.ByHand = p.completer != nil
		config.Annotations[annotationModule] = record.mark()
	}
	if o.Template.KeepRoot {
		config.Annotations[annotationKeep] = "true"
	}
	return inParts(config, data), nil
}

// prepare creates what the pod needs, and backs up a state that the run may change. The leases are
// held and the Job does not exist yet, so an existing config Secret was left behind by a launcher
// that died.
func (p *pass) prepare(ctx context.Context, o Order, config []*corev1.Secret) error {
	if o.Desired.writes() && !p.seen.State.Unfilled {
		if err := p.backUp(ctx, &Run{Name: o.Name}, false); err != nil {
			return err
		}
	}
	if o.needsPlanKey() {
		if _, err := p.Clients.planKey(ctx, o.Template.PlanKey); err != nil {
			return err
		}
	}
	for _, part := range config {
		written, err := p.putSecret(ctx, part)
		if err != nil {
			return fmt.Errorf("write config secret %s: %w", part.Name, err)
		}
		p.written = append(p.written, written)
	}
	return nil
}

func (p *pass) putSecret(ctx context.Context, s *corev1.Secret) (*corev1.Secret, error) {
	written, err := p.Clients.Secrets.Create(ctx, s, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return p.Clients.Secrets.Update(ctx, s, metav1.UpdateOptions{})
	}
	return written, err
}

// planKey returns the key for plan hashes, and creates it if there is none. The key is never replaced,
// since plans are approved by hashes under this key.
func (c Clients) planKey(ctx context.Context, name string) ([]byte, error) {
	secret, err := c.Secrets.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		key := make([]byte, planKeySize)
		_, _ = rand.Read(key) // never fails
		secret, err = c.Secrets.Create(ctx, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{naming.LabelManaged: "true"}},
			Data:       map[string][]byte{keyFile: key},
		}, metav1.CreateOptions{})
	}
	if apierrors.IsAlreadyExists(err) {
		secret, err = c.Secrets.Get(ctx, name, metav1.GetOptions{})
	}
	if err != nil {
		return nil, fmt.Errorf("get or create the plan key %s: %w", name, err)
	}
	return secret.Data[keyFile], nil
}
