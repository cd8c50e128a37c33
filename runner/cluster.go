package runner

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/internal/integrity"
	"github.com/captf/captf-runner/runner/kube"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// cluster is the lockKeeper of the kubernetes backend. It uses the runner's own client, with the
// rights that the backend has.
type cluster struct {
	client *kube.Client
	suffix string
	labels map[string]string
	state  *integrity.Store
	noPush bool // the backup to restore is encrypted, so the runner writes it
	warned bool // of the size of the state
}

// newCluster returns a client for the cluster of the backend. If there is no connection, it returns
// nil and the run relies on what the runtime prints.
func newCluster(b backend, log *slog.Logger) (*cluster, error) {
	if b.kind != "kubernetes" {
		return nil, nil
	}
	if b.suffix() == "" {
		log.Warn("the runner cannot check the state for damage: give the backend's settings with --backend-config, not in the root")
		return nil, nil
	}
	config, err := b.kubeConfig()
	if err != nil {
		return nil, err
	}
	labels, err := b.labels()
	if err != nil {
		return nil, err
	}
	client, err := kube.New(config)
	var missing *kube.MissingFileError
	if errors.As(err, &missing) && filepath.IsAbs(missing.Path) { // a relative path may be a file of the root
		return nil, usagef("--backend-config: %w: the runtime would look for the state on localhost; name an existing kubeconfig", err)
	}
	if err != nil {
		log.Warn("the runner cannot read the lock itself: it relies on what the runtime prints about it, and cannot check the state for damage", "error", err)
		return nil, nil
	}
	return &cluster{client: client, suffix: b.suffix(), labels: labels, state: integrity.NewStore(client, b.suffix(), labels)}, nil
}

func (c *cluster) lease() string { return naming.LockLease(c.suffix) }

func (c *cluster) Holder(ctx context.Context) (*lock.Info, error) {
	lease, err := c.client.Leases(c.client.Namespace()).Get(ctx, c.lease(), metav1.GetOptions{})
	if absent.Is(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", c.lease(), err)
	}
	l := lock.FromLease(lease)
	if !l.Held() {
		return nil, nil
	}
	info := l.Info
	info.ID = l.Holder
	return &info, nil
}

func (c *cluster) WaitFree(ctx context.Context) (lock.Wait, error) {
	return lock.WaitFree(ctx, c.client.Leases(c.client.Namespace()), c.lease(), lock.Poll{})
}

func (c *cluster) HasState(ctx context.Context) (bool, error) {
	// If a run is killed between the two requests that create the first state, an empty Secret
	// stays.
	size, err := c.baseSize(ctx)
	return size > 0, err
}

// baseSize returns how many bytes of the state its first Secret holds.
func (c *cluster) baseSize(ctx context.Context) (int64, error) {
	secret, err := c.client.Secrets(c.client.Namespace()).Get(ctx, naming.StateSecret(c.suffix, 0), metav1.GetOptions{})
	if absent.Is(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return int64(len(secret.Data["tfstate"])), nil
}

func (c *cluster) Release(ctx context.Context, id string) (lock.Unlock, error) {
	return lock.Release(ctx, c.client.Leases(c.client.Namespace()), c.lease(), id)
}
