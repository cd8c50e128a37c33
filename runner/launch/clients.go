package launch

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	authenticationclient "k8s.io/client-go/kubernetes/typed/authentication/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/jobspec"
	"github.com/captf/captf-runner/runner/launch/internal/reader"
	"github.com/captf/captf-runner/runner/launch/internal/vars"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// Clients reads and writes the objects of one namespace. All clients must read live, never from a
// cache. [NewClients] returns client-go's clients.
type Clients struct {
	// Namespace is the namespace of the clients. A pass over an object in another namespace fails, because it would
	// find no state and conclude that nothing is left to destroy. An empty Namespace is not checked.
	Namespace  string
	Jobs       Jobs
	Pods       Pods
	Secrets    Secrets
	ConfigMaps ConfigMaps
	Events     Events
	Leases     Leases

	// Only NewClients sets these. Without reviews, a Job does not say who has started it. Without limitRanges, it gets
	// no default resource requests. Without discovery, the launcher cannot see that an object's CRD is being deleted.
	reviews     authenticationclient.SelfSubjectReviewInterface
	limitRanges coreclient.LimitRangeInterface
	discovery   rest.Interface
}

// NewClients returns the typed clients of client-go for a namespace.
func NewClients(c kubernetes.Interface, namespace string) Clients {
	return Clients{
		Namespace:  namespace,
		Jobs:       c.BatchV1().Jobs(namespace),
		Pods:       c.CoreV1().Pods(namespace),
		Secrets:    c.CoreV1().Secrets(namespace),
		ConfigMaps: c.CoreV1().ConfigMaps(namespace),
		Events:     c.CoreV1().Events(namespace),
		Leases:     c.CoordinationV1().Leases(namespace),

		reviews:     c.AuthenticationV1().SelfSubjectReviews(),
		limitRanges: c.CoreV1().LimitRanges(namespace),
		discovery:   c.Discovery().RESTClient(),
	}
}

// Jobs is the part of client-go's JobInterface that this package uses.
type Jobs interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*batchv1.Job, error)
	List(ctx context.Context, opts metav1.ListOptions) (*batchv1.JobList, error)
	Create(ctx context.Context, job *batchv1.Job, opts metav1.CreateOptions) (*batchv1.Job, error)
	Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*batchv1.Job, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Pods is the part of client-go's PodInterface that this package uses.
type Pods interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Pod, error)
	List(ctx context.Context, opts metav1.ListOptions) (*corev1.PodList, error)
}

// Secrets is the part of client-go's SecretInterface that this package uses.
type Secrets interface {
	backup.Secrets
	Update(ctx context.Context, secret *corev1.Secret, opts metav1.UpdateOptions) (*corev1.Secret, error)
}

// Leases is the part of client-go's LeaseInterface that this package uses.
type Leases interface {
	lease.Leases
	Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*coordinationv1.Lease, error)
}

// ConfigMaps is the part of client-go's ConfigMapInterface that this package uses.
type ConfigMaps interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.ConfigMap, error)
}

// Events is the part of client-go's EventInterface that this package uses.
type Events interface {
	Create(ctx context.Context, event *corev1.Event, opts metav1.CreateOptions) (*corev1.Event, error)
}

func (c Clients) forReader() reader.Clients {
	return reader.Clients{Jobs: c.Jobs, Pods: c.Pods, Secrets: c.Secrets}
}

func (c Clients) live(o naming.Object) reader.Live { return reader.NewLive(c.forReader(), o) }

func (c Clients) vars() vars.Clients {
	return vars.Clients{Secrets: c.Secrets, ConfigMaps: c.ConfigMaps}
}

func (c Clients) chunks() chunks.API { return chunks.API{Secrets: c.Secrets, Leases: c.Leases} }

// planKeySize is the length in bytes of a newly created key for plan hashes.
const planKeySize = 32

// planKey returns the key for plan hashes, and creates it if there is none. The key is never replaced,
// since plans are approved by hashes under this key.
func (c Clients) planKey(ctx context.Context, name string) ([]byte, error) {
	secret, err := c.Secrets.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		key := make([]byte, planKeySize)
		_, _ = rand.Read(key) // never fails
		secret, err = c.Secrets.Create(ctx, &corev1.Secret{
			Name: name, Labels: map[string]string{naming.LabelManaged: "true"},
			Data: map[string][]byte{jobspec.KeyFile: key},
		}, metav1.CreateOptions{})
	}
	if apierrors.IsAlreadyExists(err) {
		secret, err = c.Secrets.Get(ctx, name, metav1.GetOptions{})
	}
	if err != nil {
		return nil, fmt.Errorf("get or create the plan key %s: %w", name, err)
	}
	return secret.Data[jobspec.KeyFile], nil
}

// errMoved means that another launcher is working on the same Job or state.
var errMoved = errors.New("somebody else changed the job")

// orMoved returns errMoved if err is a conflict or "not found", which means that the object has changed or gone since
// it was read. Otherwise it returns err.
func orMoved(err error) error {
	if apierrors.IsConflict(err) || absent.Is(err) {
		return errMoved
	}
	return err
}

// annotationPatch returns a merge patch that sets annotations, and fails with a conflict unless the object still has
// this resource version. An empty value removes its key.
func annotationPatch(version string, annotations map[string]string) []byte {
	values := map[string]*string{}
	for key, value := range annotations {
		values[key] = nil
		if value != "" {
			values[key] = &value
		}
	}
	patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": version, "annotations": values}}) // cannot fail for strings
	return patch
}

// refusedForGood reports whether the API server has rejected a request in a way that a retry would not change, and so
// that the request cannot take effect later. That is every 4xx status except a timeout, a conflict and "too many
// requests".
func refusedForGood(err error) bool {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return false
	}
	code := status.Status().Code
	switch code {
	case http.StatusRequestTimeout, http.StatusConflict, http.StatusTooManyRequests:
		return false
	default:
		return code >= 400 && code < 500
	}
}
