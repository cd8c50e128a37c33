package kube

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// Config has the settings of the kubernetes backend that determine which cluster to reach and as
// which user. Except for UserAgent and Timeout, each field corresponds to the backend setting of
// the same name. A ~ at the start of a path stands for the home directory. The backend's exec block
// is not supported.
//
// If InClusterConfig is set, the configuration is that of the pod's ServiceAccount. Otherwise it
// comes from the kubeconfig at ConfigPath (or the merged ConfigPaths) or, if there is none and the
// process runs in a pod, again from the ServiceAccount. The other fields override single values.
// Environment variables (KUBE_*, KUBECONFIG) are not read.
type Config struct {
	Namespace string

	InClusterConfig bool

	ConfigPath            string
	ConfigPaths           []string
	ConfigContext         string
	ConfigContextAuthInfo string
	ConfigContextCluster  string

	Host                 string
	Token                string
	Username             string
	Password             string
	Insecure             bool
	ClientCertificate    string // PEM
	ClientKey            string // PEM
	ClusterCACertificate string // PEM
	ProxyURL             string

	// UserAgent identifies the program in the API server's audit log. The default is captf-runner.
	UserAgent string

	// Timeout limits a request including its retries. Zero means [DefaultTimeout].
	Timeout time.Duration
}

// String describes the cluster without any credentials, so that a Config is safe to print.
func (c Config) String() string {
	switch {
	case c.Host != "":
		return "host " + c.Host
	case c.InClusterConfig:
		return "in-cluster configuration"
	case len(c.paths()) > 0:
		return "kubeconfig " + strings.Join(c.paths(), string(filepath.ListSeparator))
	}
	return "no cluster configured"
}

// GoString makes %#v as safe as %v.
func (c Config) GoString() string { return "kube.Config{" + c.String() + "}" }

// LogValue implements [slog.LogValuer] and keeps credentials out of structured logs.
func (c Config) LogValue() slog.Value { return slog.StringValue(c.String()) }

func (c Config) restConfig() (*rest.Config, error) {
	rc, err := c.base()
	if err != nil {
		return nil, err
	}
	return rc, c.override(rc)
}

func (c Config) base() (*rest.Config, error) {
	if c.InClusterConfig {
		rc, err := rest.InClusterConfig()
		if err != nil {
			return nil, fmt.Errorf("in_cluster_config: %w", err)
		}
		return rc, nil
	}
	rules, err := c.loadingRules()
	if err != nil {
		return nil, err
	}
	overrides := &clientcmd.ConfigOverrides{CurrentContext: c.ConfigContext}
	overrides.Context.AuthInfo = c.ConfigContextAuthInfo
	overrides.Context.Cluster = c.ConfigContextCluster

	rc, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides).ClientConfig()
	switch {
	case err == nil:
		return rc, nil
	case clientcmd.IsEmptyConfig(err) && len(c.paths()) == 0 && c.Host != "":
		return &rest.Config{}, nil // a host and credentials are enough
	case clientcmd.IsEmptyConfig(err):
		return nil, fmt.Errorf("%s: set in_cluster_config, config_path or host: %w", c, err)
	}
	return nil, fmt.Errorf("%s: %w", c, err)
}

func (c Config) loadingRules() (*clientcmd.ClientConfigLoadingRules, error) {
	rules := &clientcmd.ClientConfigLoadingRules{}
	for _, path := range c.paths() {
		expanded, err := expandHome(path)
		if err != nil {
			return nil, fmt.Errorf("config_path %s: %w", path, err)
		}
		// clientcmd would silently skip a missing file and send the requests to localhost.
		if _, err := os.Stat(expanded); errors.Is(err, fs.ErrNotExist) {
			return nil, &MissingFileError{Path: expanded, Err: err}
		}
		rules.Precedence = append(rules.Precedence, expanded)
	}
	return rules, nil
}

// MissingFileError is returned by [New] if a kubeconfig does not exist.
type MissingFileError struct {
	Path string // with ~ replaced by the home directory
	Err  error
}

func (e *MissingFileError) Error() string { return "config_path: " + e.Err.Error() }
func (e *MissingFileError) Unwrap() error { return e.Err }

// paths returns the kubeconfig files. ConfigPath takes precedence over ConfigPaths, as in the
// backend.
func (c Config) paths() []string {
	if c.ConfigPath != "" {
		return []string{c.ConfigPath}
	}
	return c.ConfigPaths
}

func expandHome(path string) (string, error) {
	rest, ok := strings.CutPrefix(path, "~")
	if !ok || (rest != "" && rest[0] != filepath.Separator) {
		return path, nil
	}
	home, err := os.UserHomeDir()
	return filepath.Join(home, rest), err
}

// override replaces single values. In a pod the token file of the ServiceAccount takes precedence
// over Token, as in the backend, so that both act as the same user.
func (c Config) override(rc *rest.Config) error {
	set(&rc.Host, c.Host)
	set(&rc.BearerToken, c.Token)
	set(&rc.Username, c.Username)
	set(&rc.Password, c.Password)
	set(&rc.CertData, c.ClientCertificate)
	set(&rc.KeyData, c.ClientKey)
	set(&rc.CAData, c.ClusterCACertificate)
	if c.Insecure {
		rc.Insecure = true
	}
	if c.ProxyURL == "" {
		return nil
	}
	proxy, err := url.Parse(c.ProxyURL)
	if err != nil || proxy.Host == "" {
		return errors.New("proxy_url: not a URL with a host") // the URL may contain a password
	}
	rc.Proxy = http.ProxyURL(proxy)
	return nil
}

func set[T string | []byte](dst *T, value string) {
	if value != "" {
		*dst = T(value)
	}
}
