// Package absent tells an object that does not exist from a response that only looks like it.
package absent

import apierrors "k8s.io/apimachinery/pkg/api/errors"

// Is reports whether err is the API server's own answer that an object does not exist. Any other response with status
// 404 does not count. It may come from a load balancer that cannot reach the server, or from a server that is still
// starting and does not serve the resource yet. A caller would wrongly conclude from it that there is no lock, no state
// or no Job.
func Is(err error) bool {
	return apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err)
}
