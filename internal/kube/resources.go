package kube

import (
	"context"
	"encoding/json"
	"net/http"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Each type here offers only the calls that a Job's role allows, with the signatures of the typed client of client-go.
// An empty namespace is that of the backend.

// Leases reads and writes the Leases of one namespace.
type Leases struct {
	resource[coordinationv1.Lease, *coordinationv1.Lease]
}

// Leases returns a client for the Leases of a namespace.
func (c *Client) Leases(namespace string) (l Leases) {
	l.collection = collection[coordinationv1.Lease]{c, "/apis/coordination.k8s.io/v1", "leases", namespace}
	return l
}

// Secrets reads, writes and deletes the Secrets of one namespace.
type Secrets struct{ resource[Secret, *Secret] }

// Secrets returns a client for the Secrets of a namespace.
func (c *Client) Secrets(namespace string) (s Secrets) {
	s.collection = collection[Secret]{c, "/api/v1", "secrets", namespace}
	return s
}

// Delete deletes a Secret if the preconditions in opts hold.
func (s Secrets) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	_, err := call[json.RawMessage](ctx, s.client, s.request(http.MethodDelete, nil).Name(name), &opts)
	return err
}

// ConfigMaps creates ConfigMaps in one namespace.
type ConfigMaps struct{ collection[ConfigMap] }

// ConfigMaps returns a client for the ConfigMaps of a namespace.
func (c *Client) ConfigMaps(namespace string) ConfigMaps {
	return ConfigMaps{collection[ConfigMap]{c, "/api/v1", "configmaps", namespace}}
}

// Events creates events in one namespace.
type Events struct{ collection[Event] }

// Events returns a client for the events of a namespace.
func (c *Client) Events(namespace string) Events {
	return Events{collection[Event]{c, "/api/v1", "events", namespace}}
}
