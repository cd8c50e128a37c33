package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
)

// object is a pointer to a T that has a name.
type object[T any] interface {
	*T
	GetName() string
}

// collection creates objects of one kind in one namespace.
type collection[T any] struct {
	client    *Client
	path      string // path of the API group and version, such as /api/v1
	plural    string
	namespace string
}

// Create creates an object. It returns an AlreadyExists error if there is one of this name.
func (r collection[T]) Create(ctx context.Context, obj *T, opts metav1.CreateOptions) (*T, error) {
	return call[T](ctx, r.client, r.request(http.MethodPost, &opts), obj)
}

// resource is a collection whose objects may also be read and updated.
type resource[T any, P object[T]] struct{ collection[T] }

// Get returns an object.
func (r resource[T, P]) Get(ctx context.Context, name string, opts metav1.GetOptions) (*T, error) {
	return getNamed[T, P](ctx, r.client, r.request(http.MethodGet, &opts), name)
}

// Update replaces an object. It returns a Conflict error if the resource version is not the current one.
func (r resource[T, P]) Update(ctx context.Context, obj *T, opts metav1.UpdateOptions) (*T, error) {
	return call[T](ctx, r.client, r.request(http.MethodPut, &opts).Name(P(obj).GetName()), obj)
}

func (r collection[T]) request(verb string, opts runtime.Object) *rest.Request {
	req := r.client.rest.Verb(verb).AbsPath(r.path).Namespace(cmp.Or(r.namespace, r.client.namespace)).Resource(r.plural)
	if opts != nil {
		req.SpecificallyVersionedParams(opts, r.client.params, v1)
	}
	return req
}

// getNamed reads one object, and returns an error if the answer has another name. An empty answer
// would otherwise look like a state or a lock that does not exist.
func getNamed[T any, P object[T]](ctx context.Context, c *Client, req *rest.Request, name string) (*T, error) {
	found, err := call[T](ctx, c, req.Name(name), nil)
	if err != nil {
		return nil, err
	}
	if got := P(found).GetName(); got != name {
		return nil, fmt.Errorf("decode answer: it is not %s but an object named %q: something other than the API server answered", name, got)
	}
	return found, nil
}

// call sends body, unless it is nil, and decodes the answer. If the server sent a Status, that is
// the error.
func call[T any](ctx context.Context, c *Client, req *rest.Request, body any) (*T, error) {
	if body != nil {
		raw, err := json.Marshal(body)
		if err != nil {
			return nil, fmt.Errorf("encode request: %w", err)
		}
		req.Body(raw).SetHeader("Content-Type", runtime.ContentTypeJSON)
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	result := req.Do(ctx)
	if err := result.Error(); err != nil {
		return nil, err
	}
	raw, err := result.Raw()
	if err != nil {
		return nil, err
	}
	out := new(T)
	if err := json.Unmarshal(raw, out); err != nil {
		return nil, fmt.Errorf("decode answer: %w", err)
	}
	return out, nil
}
