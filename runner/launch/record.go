package launch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// resultKey is the key of the result in the ConfigMap <job>-result.
const resultKey = "result.json"

// errMoved means that another launcher is working on the same Job.
var errMoved = errors.New("somebody else changed the job")

// record writes the outcome to the Job before anything else happens: the pod and its result may
// disappear at any moment, and two launchers must act on the same outcome. It keeps an outcome that
// is already there.
func (p *pass) record(ctx context.Context, r *Run) error {
	if r.Outcome != nil {
		return nil
	}
	if err := p.Clients.readConfigMap(ctx, r); err != nil {
		return err
	}
	outcome := Conclude(r.evidence)
	var err error
	if outcome.Untouched, err = p.untouched(ctx, r); err != nil {
		return err
	}
	text, err := outcome.encode()
	if err != nil {
		return fmt.Errorf("encode the outcome: %w", err)
	}
	if err := p.annotate(ctx, r, AnnotationOutcome, text); err != nil {
		return err
	}
	r.Outcome = &outcome
	return nil
}

// readConfigMap looks for the result of a pod that is gone. A runner that is told to stop stores
// its result there too.
func (c Clients) readConfigMap(ctx context.Context, r *Run) error {
	if len(r.evidence.Document) > 0 {
		return nil
	}
	cm, err := c.ConfigMaps.Get(ctx, resultName(r.Name), metav1.GetOptions{})
	switch {
	case absent.Is(err):
		return c.readChanges(ctx, r)
	case err != nil:
		return fmt.Errorf("get configmap %s: %w", resultName(r.Name), err)
	}
	r.evidence.Document, r.evidence.Source = []byte(cm.Data[resultKey]), SourceConfigMap
	return nil
}

// readChanges looks for the list of what a run was about to change, if its result is gone with the
// pod.
func (c Clients) readChanges(ctx context.Context, r *Run) error {
	if r.evidence.PodThere || r.evidence.Complete {
		return nil
	}
	cm, err := c.ConfigMaps.Get(ctx, changesName(r.Name), metav1.GetOptions{})
	switch {
	case absent.Is(err):
		return nil
	case err != nil:
		return fmt.Errorf("get configmap %s: %w", changesName(r.Name), err)
	}
	r.evidence.Changes = cm.Name
	return nil
}

// untouched reports whether the lock Lease is the same as when the Job was created.
func (p *pass) untouched(ctx context.Context, r *Run) (bool, error) {
	name := naming.LockLease(naming.Suffix(p.id))
	held, err := p.Clients.Leases.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		held, err = nil, nil
	}
	if err != nil {
		return false, fmt.Errorf("get lease %s: %w", name, err)
	}
	p.lockLease = held
	return lock.FromLease(held).Version() == r.LockVersion, nil
}

// annotate sets an annotation on exactly the version of the Job that was read.
func (p *pass) annotate(ctx context.Context, r *Run, key, value string) error {
	patch := annotationPatch(r.ResourceVersion, map[string]string{key: value})
	job, err := p.Clients.Jobs.Patch(ctx, r.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("annotate job %s with %s: %w", r.Name, key, orMoved(err))
	}
	p.watching().wrote(job)
	r.ResourceVersion = job.ResourceVersion
	return nil
}

// annotationPatch returns a merge patch for one version of an object. An empty value removes its key.
func annotationPatch(version string, annotations map[string]string) []byte {
	values := map[string]*string{}
	for key, value := range annotations {
		if values[key] = nil; value != "" {
			values[key] = &value
		}
	}
	patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": version, "annotations": values}}) // cannot fail for strings
	return patch
}

// orMoved returns errMoved if err says that the version that was read is gone, and otherwise err.
func orMoved(err error) error {
	if apierrors.IsConflict(err) || absent.Is(err) {
		return errMoved
	}
	return err
}
