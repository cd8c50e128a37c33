package pod

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// Process holds what the runner knows about where it runs, without asking the API server.
type Process struct {
	PID     int
	Host    string
	Account string // the folder in which the kubelet mounts the ServiceAccount
}

// Self returns this process.
func Self() Process {
	host, _ := os.Hostname() // if this fails, the empty name matches no pod
	return Process{PID: os.Getpid(), Host: host, Account: "/var/run/secrets/kubernetes.io/serviceaccount"}
}

// Namespace returns the namespace of the process's pod, or "" outside of a pod.
func (p Process) Namespace() string {
	data, _ := os.ReadFile(filepath.Join(p.Account, "namespace"))
	return strings.TrimSpace(string(data))
}

// Reader reads the pods of the namespace that has the state.
type Reader interface {
	Namespace() string
	Pod(ctx context.Context, name string) (*Pod, error)
}

// CheckHost verifies that the host name, which goes into this run's state lock, is the name of its pod. A later run
// relies on that to tell whether the lock's holder is dead.
func (p Process) CheckHost(own *Pod) error {
	if own.Metadata.Name == p.Host {
		return nil
	}
	return failure.Usagef("a lock names only its host, and the host name %q is not the name of pod %s, as with hostNetwork, hostname, "+
		"an indexed Job or a name of over 63 characters", p.Host, own.Metadata.Name)
}

// Find returns the pod of the process. If that is not in the state's cluster and namespace, Find returns a usage error,
// and leaves the remedy to its caller.
func (p Process) Find(ctx context.Context, pods Reader) (*Pod, error) {
	token, err := os.ReadFile(filepath.Join(p.Account, "token"))
	if err != nil {
		return nil, failure.Usagef("this is no pod with the token of a ServiceAccount: %w", err)
	}
	bound, err := parseToken(string(token))
	switch {
	case err != nil:
		return nil, failure.Usagef("%w", err)
	case bound.Namespace != pods.Namespace():
		return nil, failure.Usagef("this pod is in namespace %s, but the state is in %s", bound.Namespace, pods.Namespace())
	}
	found, err := pods.Pod(ctx, bound.Pod.Name)
	switch {
	case apierrors.IsForbidden(err):
		return nil, failure.Usagef("the account needs the right to get pods, so use the serviceAccountName captf-runner of deploy/rbac.yaml, or give yours a RoleBinding to the Role captf-runner: %w", err)
	case absent.Is(err):
		return nil, failure.Usagef("the state's cluster has no pod %s", bound.Pod.Name)
	case err != nil:
		return nil, err
	case found.Metadata.UID != bound.Pod.UID:
		return nil, failure.Usagef("pod %s in the state's cluster is not this pod: it has another UID", bound.Pod.Name)
	}
	return found, nil
}

// binding is the claim in which a token names its pod.
type binding struct {
	Namespace string
	Pod       struct{ Name, UID string }
}

var errUnbound = errors.New("the token of the ServiceAccount names no pod")

// parseToken returns the pod that a ServiceAccount token is bound to. It does not check the signature, because the API
// server confirms the pod. Its error never quotes the token.
func parseToken(token string) (binding, error) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return binding{}, errUnbound
	}
	var claims struct {
		Bound binding `json:"kubernetes.io"`
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err == nil {
		err = json.Unmarshal(payload, &claims)
	}
	if err != nil || claims.Bound.Pod.Name == "" || claims.Bound.Pod.UID == "" {
		return binding{}, errUnbound
	}
	return claims.Bound, nil
}
