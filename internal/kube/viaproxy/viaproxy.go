// Package viaproxy distinguishes the errors of an HTTP proxy from those of the API server behind it. Go reports a
// tunnel that the proxy refuses only by its status text, and "Forbidden" reads like a missing RBAC permission.
package viaproxy

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"

	"github.com/captf/captf-runner/internal/text/diagnostic"
)

// Error is the error of a request that has not got through its proxy.
type Error struct {
	proxy, server string
	fromEnv       bool
	cause         error
}

func (e *Error) Error() string {
	advice := "check the proxy's URL in the kubeconfig or in the backend's settings"
	if e.fromEnv {
		advice = "add " + e.server + " to NO_PROXY"
	}
	return fmt.Sprintf("the request to the API server has failed at the proxy %s (%v): %s", e.proxy, e.cause, advice)
}

func (e *Error) Unwrap() error { return e.cause }

// Refused reports whether a rule of the proxy forbids the request, so that waiting cannot help.
func (e *Error) Refused() bool {
	return diagnostic.IsProxyRefusal(e.cause.Error())
}

// Explain returns a wrapper for rest.Config.Wrap that turns a failure at the proxy into an [*Error]. Pass
// rest.Config.Proxy as the argument. If that is nil, the proxy comes from the environment.
func Explain(configured func(*http.Request) (*url.URL, error)) func(http.RoundTripper) http.RoundTripper {
	return func(next http.RoundTripper) http.RoundTripper {
		if configured == nil {
			return &transport{next: next, proxy: http.ProxyFromEnvironment, fromEnv: true}
		}
		return &transport{next: next, proxy: configured}
	}
}

type transport struct {
	next    http.RoundTripper
	proxy   func(*http.Request) (*url.URL, error)
	fromEnv bool
}

// WrappedRoundTripper lets client-go cancel a request.
func (t *transport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	proxy, _ := t.proxy(req) // the next transport reports the error
	if proxy == nil {
		return t.next.RoundTrip(req)
	}
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}
	resp, err := t.next.RoundTrip(req.WithContext(httptrace.WithClientTrace(req.Context(), trace)))
	if err == nil || connected.Load() || errors.Is(err, context.Canceled) || isServerUntrusted(err) {
		return resp, err
	}
	return nil, &Error{proxy: proxy.Host, server: req.URL.Hostname(), fromEnv: t.fromEnv, cause: err}
}

// isServerUntrusted reports whether err says that the API server's certificate could not be verified. It returns false
// for an error about the proxy's own certificate.
func isServerUntrusted(err error) bool {
	op, isOp := errors.AsType[*net.OpError](err)
	atProxy := isOp && op.Op == "proxyconnect"
	return !atProxy && errors.As(err, new(*tls.CertificateVerificationError))
}
