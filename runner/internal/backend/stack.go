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

// otherAccess lists the settings of the kubernetes backend that reach a cluster with something other than the pod's
// ServiceAccount.
var otherAccess = []string{"config_path", "config_paths", "config_context", "config_context_cluster", "config_context_auth_info", "host"}

// Stack is the stack that --stack names, with the settings of the kubernetes backend for its state.
type Stack struct {
	naming.Object
	config []string // the backend's settings, as KEY=VALUE
}

// NewStack returns the stack for --stack NAME, which is the same one that the CLI captf uses for that name. namespace
// is that of the runner's pod. It is empty outside a pod, which is an error.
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
		"to use the state of that setting, give --unlock-stale in place of --stack; otherwise remove the setting, but first move that state, or everything is created again",
		what, s.Name, s.Namespace, naming.StateSecret(naming.Suffix(s.Object), 0))
}

// Flags returns the flags that are equivalent to --stack, quoted so that they can be pasted into a shell or into YAML.
func (s *Stack) Flags() string {
	flags := []string{"--unlock-stale"}
	for _, pair := range s.config {
		flags = append(flags, "--backend-config="+pair)
	}
	return shell.Join(flags...)
}
