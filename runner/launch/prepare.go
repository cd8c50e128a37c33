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

const (
	// maxConfig is the maximum size of a Secret in bytes.
	maxConfig = 1 << 20
	// planKeySize is the length in bytes of a newly created key for plan hashes.
	planKeySize = 32
)

// config returns the Secret with the rendered root of the Job.
func (p *pass) config(ctx context.Context, o Order) (*corev1.Secret, error) {
	files, err := p.files(ctx)
	if err != nil {
		return nil, fmt.Errorf("render the root: %w", err)
	}
	size := 0
	for _, content := range files {
		size += len(content)
	}
	if size > maxConfig {
		return nil, fmt.Errorf("the rendered root has %d bytes, but a Secret holds only %d: move large files into the module image", size, maxConfig)
	}
	marks, err := labels(p.id)
	if err != nil {
		return nil, err
	}
	config := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Name: configName(o.Name), Namespace: p.id.Namespace, Labels: with(marks, LabelConfig, o.Name), OwnerReferences: o.owners(),
			// The time makes every write a new version, which takeBack relies on.
			Annotations: map[string]string{AnnotationWritten: p.now().UTC().Format(time.RFC3339Nano)},
		},
		Data: files,
	}
	if o.Template.KeepApplied && o.Desired.Op == naming.Apply {
		config.Annotations[annotationModule] = o.Template.moduleMark()
	}
	if o.Template.KeepRoot {
		config.Annotations[annotationKeep] = "true"
	}
	return config, nil
}

// prepare creates what the pod needs, and backs up a state that the run may change. The leases are
// held and the Job does not exist yet, so an existing config Secret was left behind by a launcher
// that died.
func (p *pass) prepare(ctx context.Context, o Order, config *corev1.Secret) error {
	if mutates(o.Desired.Op) && !p.seen.State.Unfilled {
		if err := p.backUp(ctx, &Run{Name: o.Name}, false); err != nil {
			return err
		}
	}
	if o.needsPlanKey() {
		if err := p.makePlanKey(ctx, o.Template.PlanKey); err != nil {
			return err
		}
	}
	if err := p.markPartial(ctx, o); err != nil {
		return err
	}
	written, err := p.putSecret(ctx, config)
	if err != nil {
		return fmt.Errorf("write config secret %s: %w", config.Name, err)
	}
	p.written = written
	return nil
}

func (p *pass) putSecret(ctx context.Context, s *corev1.Secret) (*corev1.Secret, error) {
	written, err := p.Clients.Secrets.Create(ctx, s, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return p.Clients.Secrets.Update(ctx, s, metav1.UpdateOptions{})
	}
	return written, err
}

// makePlanKey creates the key for plan hashes if there is none. The key is never replaced, since
// plans are approved by hashes under this key.
func (p *pass) makePlanKey(ctx context.Context, name string) error {
	_, err := p.Clients.Secrets.Get(ctx, name, metav1.GetOptions{})
	if err == nil {
		return nil
	}
	if !absent.Is(err) {
		return fmt.Errorf("get the plan key %s: %w", name, err)
	}
	key := make([]byte, planKeySize)
	_, _ = rand.Read(key) // never fails
	_, err = p.Clients.Secrets.Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: p.id.Namespace, Labels: map[string]string{naming.LabelManaged: "true"}},
		Data:       map[string][]byte{keyFile: key},
	}, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create the plan key %s: %w", name, err)
	}
	return nil
}
