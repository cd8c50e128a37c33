package launch

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/lease"
)

// ownConfig makes the Job the only owner of its config Secret, which may contain credentials, so
// that they are deleted with the Job. If this fails, or a launcher dies before it, the Secret is
// deleted when the run is booked.
func (p *pass) ownConfig(ctx context.Context, job *batchv1.Job) {
	owner := metav1.OwnerReference{APIVersion: batchv1.SchemeGroupVersion.String(), Kind: "Job", Name: job.Name, UID: job.UID}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"ownerReferences": []metav1.OwnerReference{owner}}})
	for _, s := range p.written {
		if err == nil {
			_, err = p.Clients.Secrets.Patch(ctx, s.Name, types.MergePatchType, patch, metav1.PatchOptions{})
		}
	}
	if err != nil {
		p.log().Warn("the job could not be made the owner of its config secret", "job", job.Name, "error", err)
	}
}

// refusedForGood reports whether the API server has rejected the request, so that it cannot take
// effect later.
func refusedForGood(err error) bool {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return false
	}
	switch code := status.Status().Code; code {
	case http.StatusRequestTimeout, http.StatusConflict, http.StatusTooManyRequests:
		return false
	default:
		return code >= 400 && code < 500
	}
}

// takeBack cleans up after a Job that was refused or called off, so that the next one need not wait for the
// leases and the rendered root does not stay. It keeps what another launcher of the same Job has
// written since or may rely on.
func (p *pass) takeBack(ctx context.Context, a lease.Admission) {
	given, err := p.gate().GiveBack(ctx, a)
	for _, s := range p.written {
		if err != nil || !given {
			break
		}
		err = p.Clients.Secrets.Delete(ctx, s.Name, metav1.DeleteOptions{
			Preconditions: &metav1.Preconditions{UID: &s.UID, ResourceVersion: &s.ResourceVersion},
		})
	}
	if err != nil && !absent.Is(err) && !apierrors.IsConflict(err) {
		p.log().Warn("the objects created for a rejected job could not be deleted", "object", p.id.String(), "error", err)
	}
}
