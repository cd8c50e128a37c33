package replay

import (
	"cmp"
	"context"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/naming"
)

// gatherAccess gives the container a token and a kubeconfig for the Job's ServiceAccount, for the backend and the
// providers. The user's own login is not used, because it would give the module more rights than it had, and may need a
// credential plugin that is not in the image.
func (r *Replay) gatherAccess(ctx context.Context, cluster *rest.Config) error {
	if err := rest.LoadTLSFiles(cluster); err != nil {
		return err
	}
	if cluster.Proxy != nil {
		r.Missing = append(r.Missing, "the proxy-url of your kubeconfig: if it does not reach the API server without that, use --pod")
	}
	token, err := r.token(ctx, "")
	if err != nil {
		return err
	}
	if err := r.addAccount(cluster, token); err != nil {
		return err
	}
	config := clientcmdapi.NewConfig()
	config.Clusters["job"] = &clientcmdapi.Cluster{
		Server: cluster.Host, TLSServerName: cluster.ServerName, CertificateAuthorityData: cluster.CAData, InsecureSkipTLSVerify: cluster.Insecure,
	}
	config.AuthInfos["job"] = &clientcmdapi.AuthInfo{Token: token}
	config.Contexts["job"] = &clientcmdapi.Context{Cluster: "job", AuthInfo: "job", Namespace: r.job.Namespace}
	config.CurrentContext = "job"
	r.files[accessDir+"/kubeconfig"], err = clientcmd.Write(*config)
	r.mounts[accessPath] = mount{accessDir, true}
	if err != nil || r.service != nil {
		return err
	}
	return r.useKubeconfig()
}

// token requests a token for the pod's ServiceAccount, valid for an hour. An empty audience means the API server.
func (r *Replay) token(ctx context.Context, audience string) (string, error) {
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(3600))}}
	if audience != "" {
		request.Spec.Audiences = []string{audience}
	}
	issued, err := r.api.ServiceAccounts(r.job.Namespace).CreateToken(ctx, cmp.Or(r.pod.Spec.ServiceAccountName, "default"), request, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	return issued.Status.Token, nil
}

// useKubeconfig changes the runner's flags so that the backend uses the generated kubeconfig. It is needed if the
// container cannot find the API server as a pod does.
func (r *Replay) useKubeconfig() error {
	if r.value(runflag.Stack) != "" {
		settings, err := naming.BackendConfig(r.stack())
		if err != nil {
			return err
		}
		r.unset(runflag.Stack)
		for _, setting := range settings {
			r.flags = append(r.flags, runflag.BackendConfig.Arg(setting))
		}
	}
	if i := slices.Index(r.flags, runflag.BackendConfig.Arg("in_cluster_config=true")); i >= 0 {
		r.flags[i] = runflag.BackendConfig.Arg("config_path=" + accessPath + "/kubeconfig")
	}
	return nil
}

// addAccount adds the files and variables by which the runner and the providers find the cluster of their pod.
func (r *Replay) addAccount(cluster *rest.Config, token string) error {
	automount := r.pod.Spec.AutomountServiceAccountToken
	_, hasOwnMount := r.mounts[accountPath]
	if hasOwnMount || (automount != nil && !*automount) {
		return nil
	}
	r.mounts[accountPath] = mount{accountDir, true}
	r.files[accountDir+"/namespace"] = []byte(r.job.Namespace)
	server, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return err
	}
	// KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT can express only a host and a port, and the server's
	// certificate has to be valid for that host.
	fits := server.Scheme == "https" && strings.Trim(server.Path, "/") == "" && cluster.ServerName == "" && !cluster.Insecure
	if !fits {
		r.Missing = append(r.Missing, "the Job's account for providers, because your kubeconfig reaches the cluster by a path, by another server name or without verified TLS: set config_path to "+accessPath+"/kubeconfig in the provider")
		return nil
	}
	r.service = map[string]string{"KUBERNETES_SERVICE_HOST": server.Hostname(), "KUBERNETES_SERVICE_PORT": cmp.Or(server.Port(), "443")}
	r.files[accountDir+"/token"] = []byte(token)
	if len(cluster.CAData) > 0 { // otherwise the CA certificates of the image are used
		r.files[accountDir+"/ca.crt"] = cluster.CAData
	}
	return nil
}
