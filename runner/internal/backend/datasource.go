package backend

import (
	"encoding/json"
	"errors"
	"path/filepath"
)

// kubeVariables has the environment variables from which the kubernetes backend takes the settings that it is not given.
var kubeVariables = map[string]string{
	"namespace": "KUBE_NAMESPACE", "in_cluster_config": "KUBE_IN_CLUSTER_CONFIG", "config_path": "KUBE_CONFIG_PATH",
	"config_context": "KUBE_CTX", "config_context_auth_info": "KUBE_CTX_AUTH_INFO", "config_context_cluster": "KUBE_CTX_CLUSTER",
	"host": "KUBE_HOST", "token": "KUBE_TOKEN", "username": "KUBE_USER", "password": "KUBE_PASSWORD", "insecure": "KUBE_INSECURE",
	"client_certificate": "KUBE_CLIENT_CERT_DATA", "client_key": "KUBE_CLIENT_KEY_DATA", "cluster_ca_certificate": "KUBE_CLUSTER_CA_CERT_DATA",
}

// OfDataSource returns the settings with which a terraform_remote_state reads from the kubernetes backend. config is
// its argument of that name, and getenv reads the runtime's environment.
func OfDataSource(config map[string]json.RawMessage, getenv func(string) string) (*Settings, error) {
	s := &Settings{Kind: "kubernetes", Values: map[string]string{}}
	for key, variable := range kubeVariables {
		s.Values[key] = getenv(variable)
	}
	if paths := filepath.SplitList(getenv("KUBE_CONFIG_PATHS")); len(paths) > 0 {
		list, _ := json.Marshal(paths) // cannot fail for strings
		s.Values["config_paths"] = string(list)
	}
	for key, value := range config {
		text := s.Values[key] // a null keeps this value
		if json.Unmarshal(value, &text) != nil {
			text = string(value)
		}
		s.Values[key] = text
	}
	delete(s.Values, "labels") // a read by name needs none
	if s.Values["exec"] != "" {
		return nil, errors.New("the runner cannot log in with exec: put that command into a kubeconfig")
	}
	return s, nil
}
