package kube

import (
	"context"
	"encoding/json"

	"k8s.io/client-go/rest"
)

// GetRaw returns the JSON of an object for which this package has no type, such as a pod. path is that of
// the API group and version, such as /api/v1, and plural names the resource. The namespace is empty for a kind
// that has none.
func (c *Client) GetRaw(ctx context.Context, path, plural, namespace, name string) ([]byte, error) {
	found, err := getNamed[rawObject](ctx, c, c.getAny(path, plural, namespace), name)
	if err != nil {
		return nil, err
	}
	return found.data, nil
}

// ListAny returns the metadata of all objects of a kind. The arguments are those of [Client.GetRaw].
func (c *Client) ListAny(ctx context.Context, path, plural, namespace string) (*List[Metadata], error) {
	return c.listMetadata(ctx, c.getAny(path, plural, namespace))
}

func (c *Client) getAny(path, plural, namespace string) *rest.Request {
	return c.rest.Get().AbsPath(path).NamespaceIfScoped(namespace, namespace != "").Resource(plural)
}

// rawObject keeps the text that it was decoded from.
type rawObject struct {
	Metadata
	data json.RawMessage
}

func (o *rawObject) UnmarshalJSON(data []byte) error {
	o.data = append(o.data[:0], data...)
	return json.Unmarshal(data, &o.Metadata)
}
