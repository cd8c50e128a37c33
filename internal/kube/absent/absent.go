// Package absent tells an object that does not exist from a response that only looks like it.
package absent

import apierrors "k8s.io/apimachinery/pkg/api/errors"

// Is reports whether err is the API server's own answer that an object does not exist. A mere page
// with status 404 is not: it comes from a load balancer that cannot reach the server, or from a
// server that is still starting and does not serve the resource yet. Callers would take it to mean
// that there is no lock, no state and no Job.
func Is(err error) bool {
	return apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err)
}
