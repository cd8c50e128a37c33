package main

import (
	"sync"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// clientCache lets the stacks of one command share a client for each context of the kubeconfig. The context is the only
// setting of a client in which those stacks can differ. The zero value is ready.
type clientCache struct {
	mu        sync.Mutex
	byContext map[string]kubernetes.Interface
}

// clientFor returns a client with this configuration. The stacks of a command get the same one for the same context.
func (a *app) clientFor(config *rest.Config) (kubernetes.Interface, error) {
	if a.shared == nil {
		return kubernetes.NewForConfig(config)
	}
	c, context := &a.shared.clients, a.flags.overrides.CurrentContext
	c.mu.Lock()
	defer c.mu.Unlock()
	if client := c.byContext[context]; client != nil {
		return client, nil
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	if c.byContext == nil {
		c.byContext = map[string]kubernetes.Interface{}
	}
	c.byContext[context] = client
	return client, nil
}
