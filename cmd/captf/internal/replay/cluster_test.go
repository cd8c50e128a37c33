package replay

import (
	"context"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

// namespace answers the reads of a replay from its Secrets and ConfigMaps, by name and key. It has no pods, and any write panics.
type namespace struct {
	typedv1.CoreV1Interface
	secrets, configMaps map[string]map[string]string
	services            servicesOf
}

var testCluster = &rest.Config{Host: "https://127.0.0.1:1"}

type (
	secretsOf struct {
		typedv1.SecretInterface
		all map[string]map[string]string
	}
	configMapsOf struct {
		typedv1.ConfigMapInterface
		all map[string]map[string]string
	}
	servicesOf struct {
		typedv1.ServiceInterface
		all    []corev1.Service
		denied bool
	}
	noPods   struct{ typedv1.PodInterface }
	accounts struct {
		typedv1.ServiceAccountInterface
	}
)

func (n namespace) Secrets(string) typedv1.SecretInterface { return secretsOf{all: n.secrets} }
func (n namespace) ConfigMaps(string) typedv1.ConfigMapInterface {
	return configMapsOf{all: n.configMaps}
}
func (n namespace) Services(string) typedv1.ServiceInterface             { return n.services }
func (namespace) Pods(string) typedv1.PodInterface                       { return noPods{} }
func (namespace) ServiceAccounts(string) typedv1.ServiceAccountInterface { return accounts{} }

func (s secretsOf) Get(_ context.Context, name string, _ metav1.GetOptions) (*corev1.Secret, error) {
	if s.all[name] == nil {
		return nil, apierrors.NewNotFound(corev1.Resource("secrets"), name)
	}
	secret := &corev1.Secret{Data: map[string][]byte{}}
	for key, value := range s.all[name] {
		secret.Data[key] = []byte(value)
	}
	return secret, nil
}

func (c configMapsOf) Get(_ context.Context, name string, _ metav1.GetOptions) (*corev1.ConfigMap, error) {
	if c.all[name] == nil {
		return nil, apierrors.NewNotFound(corev1.Resource("configmaps"), name)
	}
	return &corev1.ConfigMap{Data: c.all[name]}, nil
}

func (s servicesOf) List(context.Context, metav1.ListOptions) (*corev1.ServiceList, error) {
	if s.denied {
		return nil, apierrors.NewForbidden(corev1.Resource("services"), "", nil)
	}
	return &corev1.ServiceList{Items: s.all}, nil
}

func (noPods) List(context.Context, metav1.ListOptions) (*corev1.PodList, error) {
	return &corev1.PodList{}, nil
}

func (accounts) CreateToken(context.Context, string, *authenticationv1.TokenRequest, metav1.CreateOptions) (*authenticationv1.TokenRequest, error) {
	return &authenticationv1.TokenRequest{Status: authenticationv1.TokenRequestStatus{Token: "t0ken"}}, nil
}
