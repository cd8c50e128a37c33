package replay

import (
	"cmp"
	"context"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// gatherAccess gives the backend and the providers the Job's ServiceAccount. The user's own login would give the
// module more rights than it had, and may need a program that is not in the image.
func (r *Replay) gatherAccess(ctx context.Context, cluster *rest.Config) error {
	if err := rest.LoadTLSFiles(cluster); err != nil {
		return err
	}
	forAnHour := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(3600))}}
	token, err := r.api.ServiceAccounts(r.job.Namespace).CreateToken(ctx, cmp.Or(r.pod().ServiceAccountName, "default"), forAnHour, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	if err := r.addAccount(cluster, token.Status.Token); err != nil {
		return err
	}
	config := clientcmdapi.NewConfig()
	config.Clusters["job"] = &clientcmdapi.Cluster{
		Server: cluster.Host, TLSServerName: cluster.ServerName, CertificateAuthorityData: cluster.CAData, InsecureSkipTLSVerify: cluster.Insecure,
	}
	config.AuthInfos["job"] = &clientcmdapi.AuthInfo{Token: token.Status.Token}
	config.Contexts["job"] = &clientcmdapi.Context{Cluster: "job", AuthInfo: "job", Namespace: r.job.Namespace}
	config.CurrentContext = "job"
	r.files[accessDir+"/kubeconfig"], err = clientcmd.Write(*config)
	return err
}

// addAccount adds the files and variables by which a provider without settings finds the cluster of its pod.
func (r *Replay) addAccount(cluster *rest.Config, token string) error {
	automount := r.pod().AutomountServiceAccountToken
	hasOwnMount := slices.ContainsFunc(r.runner().VolumeMounts, func(m corev1.VolumeMount) bool { return m.MountPath == accountPath && r.volumes[m.Name] })
	if hasOwnMount || (automount != nil && !*automount) {
		return nil
	}
	server, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return err
	}
	// The variables hold only a host and a port, and the certificate has to be valid for that host.
	fits := server.Scheme == "https" && strings.Trim(server.Path, "/") == "" && cluster.ServerName == "" && !cluster.Insecure
	if !fits {
		r.Missing = append(r.Missing, "the Job's account for providers, because your kubeconfig reaches the cluster by a path, by another server name or without verified TLS: set config_path to "+accessPath+"/kubeconfig in the provider")
		return nil
	}
	r.service = map[string]string{"KUBERNETES_SERVICE_HOST": server.Hostname(), "KUBERNETES_SERVICE_PORT": cmp.Or(server.Port(), "443")}
	r.files[accountDir+"/token"] = []byte(token)
	r.files[accountDir+"/namespace"] = []byte(r.job.Namespace)
	if len(cluster.CAData) > 0 { // otherwise the image's own authorities count
		r.files[accountDir+"/ca.crt"] = cluster.CAData
	}
	return nil
}
