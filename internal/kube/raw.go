package kube

import (
	"context"
	"encoding/json"
)

// GetRaw returns the JSON of an object for which this package has no type, such as a pod. path is that of
// the API group and version, such as /api/v1, and plural names the resource. The namespace is empty for a kind
// that has none.
func (c *Client) GetRaw(ctx context.Context, path, plural, namespace, name string) ([]byte, error) {
	request := c.rest.Get().AbsPath(path).NamespaceIfScoped(namespace, namespace != "").Resource(plural)
	found, err := getNamed[rawObject](ctx, c, request, name)
	if err != nil {
		return nil, err
	}
	return found.data, nil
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
