package failure

import (
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/kube/viaproxy"
	"github.com/captf/captf-runner/runner/result"
)

// Request returns the failure for a failed request to the backend. It advises trying again later only if that can help,
// and not for a certificate error, for example.
func Request(step string, err error) *Error {
	proxy, atProxy := errors.AsType[*viaproxy.Error](err)
	untrusted := errors.As(err, new(*tls.CertificateVerificationError))
	switch {
	case ReasonOf(err) != "" && ReasonOf(err) != result.ReasonBackend:
		return New(ReasonOf(err), step, err)
	case atProxy && (proxy.Refused() || untrusted):
		return New(result.ReasonConfig, step, err)
	case atProxy:
		return New(result.ReasonBackend, step, err)
	case untrusted:
		return New(result.ReasonConfig, step, fmt.Errorf("%w: give the backend the certificate of its server's CA", err))
	}
	return New(result.ReasonBackend, step, fmt.Errorf("%w: %s", err, OrMoreFiles(err, "try again later")))
}
