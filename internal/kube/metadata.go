package kube

import (
	"context"
	"errors"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// Metadata is the metadata of an object, without its content.
type Metadata struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
}

// Media types that make the server leave the content out.
const (
	asMetadata     = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
	asMetadataList = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
)

// GetMetadata returns the metadata of a Secret. The server does not send its data.
func (s Secrets) GetMetadata(ctx context.Context, name string, opts metav1.GetOptions) (*Metadata, error) {
	return getNamed[Metadata](ctx, s.client, s.request(http.MethodGet, &opts).SetHeader("Accept", asMetadata), name)
}

// ListMetadata returns the metadata of the Secrets that opts selects, or one page of them if
// opts.Limit is set. The server does not send their data.
func (s Secrets) ListMetadata(ctx context.Context, opts metav1.ListOptions) (*List[Metadata], error) {
	return s.client.listMetadata(ctx, s.request(http.MethodGet, &opts))
}

func (c *Client) listMetadata(ctx context.Context, r *rest.Request) (*List[Metadata], error) {
	list, err := call[List[Metadata]](ctx, c, r.SetHeader("Accept", asMetadataList), nil)
	if err == nil && list.ResourceVersion == "" { // every real list has a resource version, even an empty one
		return nil, errors.New("decode answer: it is not a list: something other than the API server answered")
	}
	return list, err
}
