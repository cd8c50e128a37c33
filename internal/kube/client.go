// Package kube is a small client for the Kubernetes API. It reaches the same cluster as the
// kubernetes backend of OpenTofu and Terraform, with the same settings, and offers only the calls
// that the ServiceAccount of a Job may make.
//
// A controller does not need this package. It is a part of the runner, which works inside the Job.
//
// Start with [New], which turns a [Config] into a [Client]; then choose a resource, for example
// with [Client.Leases]. All methods return the API server's own errors, so the predicates of
// k8s.io/apimachinery/pkg/api/errors (IsNotFound, IsConflict, IsForbidden) work.
//
// The package is part of a binary that is copied into every pod. It therefore uses only
// k8s.io/client-go/rest and no typed clientset, and defines small structs for Secrets, ConfigMaps
// and Events. Leases use the type of k8s.io/api, which adds next to nothing.
package kube

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/kube/restart"
	"github.com/captf/captf-runner/internal/kube/viaproxy"
)

// DefaultTimeout is the timeout of a request, including retries, if Config.Timeout is zero.
const DefaultTimeout = 30 * time.Second

var v1 = schema.GroupVersion{Version: "v1"}

// Client is a client for one API server. It is safe for concurrent use.
type Client struct {
	rest      *rest.RESTClient
	params    runtime.ParameterCodec
	namespace string
	timeout   time.Duration
}

// New returns a client for the cluster that cfg describes. It makes no request, so an unreachable
// server only shows at the first call. The error names the invalid setting or file.
func New(cfg Config) (*Client, error) {
	rc, err := cfg.restConfig()
	if err != nil {
		return nil, fmt.Errorf("kubernetes client: %w", err)
	}
	return newClient(rc, cfg)
}

func newClient(rc *rest.Config, cfg Config) (*Client, error) {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, v1)

	rc.UserAgent = cmp.Or(cfg.UserAgent, "captf-runner")
	rc.GroupVersion = &v1 // the version of Status; every request has its own path
	rc.ContentType = runtime.ContentTypeJSON
	rc.AcceptContentTypes = runtime.ContentTypeJSON
	rc.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	rc.WarningHandler = rest.NoWarnings{}
	rc.QPS = -1 // no rate limit: a run makes only a few requests
	rc.Wrap(viaproxy.Explain(rc.Proxy))
	rc.Wrap(restart.Outlast)

	restClient, err := rest.UnversionedRESTClientFor(rc)
	if err != nil {
		return nil, fmt.Errorf("kubernetes client: %w", err)
	}
	return &Client{
		rest:      restClient,
		params:    runtime.NewParameterCodec(scheme),
		namespace: cmp.Or(cfg.Namespace, metav1.NamespaceDefault),
		timeout:   cmp.Or(cfg.Timeout, DefaultTimeout),
	}, nil
}

// Namespace returns the namespace of the backend, or "default" if the settings have none.
func (c *Client) Namespace() string { return c.namespace }
