package backend

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/backendconfig"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// otherAccess has the settings of the kubernetes backend that lead to a cluster in another way than the pod's account.
var otherAccess = []string{"config_path", "config_paths", "config_context", "config_context_cluster", "config_context_auth_info", "host"}

// Stack is what --stack stands for.
type Stack struct {
	naming.Object
	config []string // as --backend-config takes it
}

// NewStack returns the stack that captf starts under a plain name. namespace is that of this pod, and empty outside a pod.
func NewStack(name, namespace string) (*Stack, error) {
	if namespace == "" {
		return nil, failure.Usagef("--stack works in a pod with the token of a ServiceAccount: elsewhere, use captf debug to look into a Job, captf launch to start one, or --backend-config to name the state")
	}
	object := naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: name, Cluster: name}
	config, err := naming.BackendConfig(object)
	if err != nil {
		return nil, failure.Usagef("--stack: %w", err)
	}
	return &Stack{object, config}, nil
}

// complete returns the stack's settings followed by the given ones, or an error if they contradict each other.
func (s *Stack) complete(given []backendconfig.Setting, kubeNamespace string) ([]backendconfig.Setting, error) {
	if kubeNamespace != "" && kubeNamespace != s.Namespace {
		return nil, s.contradiction("KUBE_NAMESPACE")
	}
	config, err := backendconfig.Read(s.config)
	for _, g := range given {
		if s.contradicts(g.Key, g.Value) {
			return nil, s.contradiction("--backend-config " + g.Key)
		}
		if !s.sets(g.Key) {
			config = append(config, g)
		}
	}
	return config, err
}

// checkBlock returns an error if the root's backend block names another state.
func (s *Stack) checkBlock(b block) error {
	for _, key := range slices.Sorted(maps.Keys(b.constants)) {
		if s.contradicts(key, b.constants[key]) {
			return s.contradiction(fmt.Sprintf("%s in the backend block of %s", key, b.file))
		}
	}
	for _, key := range slices.Sorted(slices.Values(b.computed)) {
		if s.contradicts(key, "") {
			unknown := Settings{Kind: "kubernetes", computed: b.computed}
			return failure.Usagef("%s in the backend block of %s is computed, so it may contradict --stack %s: remove it; "+
				"or, to use the state of that block, give --unlock-stale in place of --stack; %s", key, b.file, s.Name, unknown.WhyIncomplete())
		}
	}
	return nil
}

func (s *Stack) sets(key string) bool {
	return slices.ContainsFunc(s.config, func(pair string) bool { return strings.HasPrefix(pair, key+"=") })
}

func (s *Stack) contradicts(key, value string) bool {
	differs := s.sets(key) && !slices.Contains(s.config, key+"="+value)
	return differs || slices.Contains(otherAccess, key)
}

func (s *Stack) contradiction(what string) error {
	return failure.Usagef("%s contradicts --stack %s, whose state is the Secret %s/%s in this pod's cluster: "+
		"to use the state of that setting, give --unlock-stale in place of --stack; otherwise remove the setting",
		what, s.Name, s.Namespace, naming.StateSecret(naming.Suffix(s.Object), 0))
}

// Flags returns the flags that --stack stands for. YAML needs the same quotes as a shell.
func (s *Stack) Flags() string {
	flags := []string{"--unlock-stale"}
	for _, pair := range s.config {
		flags = append(flags, "--backend-config="+pair)
	}
	return shell.Join(flags...)
}
