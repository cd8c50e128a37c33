package lock

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/cenkalti/backoff/v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// apiError adds the verb and the Lease to err, and for a Forbidden error the right to grant. It returns nil for nil.
func apiError(name, verb string, err error) error {
	if err == nil {
		return nil
	}
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("%s lease %s: %w (grant %s on leases.coordination.k8s.io)", verb, name, err, verb)
	}
	return fmt.Errorf("%s lease %s: %w", verb, name, err)
}

// retry calls the function again after each of the pauses, while its error may pass. [ErrHeld] ends it at once.
func retry(ctx context.Context, pauses backoff.BackOff, try func() error) error {
	return backoff.Retry(func() error {
		err := try()
		if errors.Is(err, ErrHeld) || !passing(err) {
			return backoff.Permanent(err)
		}
		return err
	}, backoff.WithContext(pauses, ctx))
}

// passing reports whether the same request may succeed a moment later. That is the case if there
// was no answer at all, a status of 5xx, or one of the three 4xx codes that mean "try again".
func passing(err error) bool {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return true
	}
	switch code := status.Status().Code; code {
	case http.StatusRequestTimeout, http.StatusConflict, http.StatusTooManyRequests:
		return true
	default:
		return code >= http.StatusInternalServerError
	}
}
