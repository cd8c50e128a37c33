package kube

import (
	"context"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Leases reads and writes the Leases of one namespace. Its methods have the signatures of the
// typed client of client-go.
type Leases struct {
	r resource[coordinationv1.Lease, *coordinationv1.Lease]
}

// Leases returns a client for the Leases of a namespace. If namespace is empty, it is that of the
// backend.
func (c *Client) Leases(namespace string) Leases {
	return Leases{newResource[coordinationv1.Lease](c, "/apis/coordination.k8s.io/v1", "leases", namespace)}
}

// Get returns a Lease.
func (l Leases) Get(ctx context.Context, name string, opts metav1.GetOptions) (*coordinationv1.Lease, error) {
	return l.r.get(ctx, name, opts)
}

// Create creates a Lease. It returns an AlreadyExists error if there is one of this name.
func (l Leases) Create(ctx context.Context, lease *coordinationv1.Lease, opts metav1.CreateOptions) (*coordinationv1.Lease, error) {
	return l.r.create(ctx, lease, opts)
}

// Update replaces a Lease. It returns a Conflict error if the resource version is not the current
// one.
func (l Leases) Update(ctx context.Context, lease *coordinationv1.Lease, opts metav1.UpdateOptions) (*coordinationv1.Lease, error) {
	return l.r.update(ctx, lease, opts)
}

// Secrets reads and writes the Secrets of one namespace.
type Secrets struct {
	r resource[Secret, *Secret]
}

// Secrets returns a client for the Secrets of a namespace. If namespace is empty, it is that of the
// backend.
func (c *Client) Secrets(namespace string) Secrets {
	return Secrets{newResource[Secret](c, "/api/v1", "secrets", namespace)}
}

// Get returns a Secret.
func (s Secrets) Get(ctx context.Context, name string, opts metav1.GetOptions) (*Secret, error) {
	return s.r.get(ctx, name, opts)
}

// Create creates a Secret. It returns an AlreadyExists error if there is one of this name.
func (s Secrets) Create(ctx context.Context, secret *Secret, opts metav1.CreateOptions) (*Secret, error) {
	return s.r.create(ctx, secret, opts)
}

// Update replaces a Secret. It returns a Conflict error if the resource version is not the current
// one.
func (s Secrets) Update(ctx context.Context, secret *Secret, opts metav1.UpdateOptions) (*Secret, error) {
	return s.r.update(ctx, secret, opts)
}

// Delete deletes a Secret if the preconditions in opts hold.
func (s Secrets) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	return s.r.delete(ctx, name, opts)
}

// ConfigMaps creates ConfigMaps in one namespace.
type ConfigMaps struct {
	r resource[ConfigMap, *ConfigMap]
}

// ConfigMaps returns a client for the ConfigMaps of a namespace. If namespace is empty, it is that
// of the backend.
func (c *Client) ConfigMaps(namespace string) ConfigMaps {
	return ConfigMaps{newResource[ConfigMap](c, "/api/v1", "configmaps", namespace)}
}

// Create creates a ConfigMap. It returns an AlreadyExists error if there is one of this name.
func (m ConfigMaps) Create(ctx context.Context, cm *ConfigMap, opts metav1.CreateOptions) (*ConfigMap, error) {
	return m.r.create(ctx, cm, opts)
}

// Events creates events in one namespace.
type Events struct {
	r resource[Event, *Event]
}

// Events returns a client for the events of a namespace. If namespace is empty, it is that of the
// backend.
func (c *Client) Events(namespace string) Events {
	return Events{newResource[Event](c, "/api/v1", "events", namespace)}
}

// Create creates an event.
func (e Events) Create(ctx context.Context, event *Event, opts metav1.CreateOptions) (*Event, error) {
	return e.r.create(ctx, event, opts)
}
