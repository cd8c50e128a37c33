//go:build integration

package kubetest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
)

// busyMachine orders the steps of a proxy as a busy machine may: a read past the end of the request comes only once the
// answer has begun.
type busyMachine struct {
	http.ResponseWriter
	io.ReadCloser
	answering chan struct{}
	sawEnd    bool
}

func (b *busyMachine) Read(p []byte) (int, error) {
	if b.sawEnd {
		<-b.answering
	}
	n, err := b.ReadCloser.Read(p)
	b.sawEnd = err != nil
	return n, err
}

func (b *busyMachine) WriteHeader(status int) {
	b.ResponseWriter.WriteHeader(status)
	_ = http.NewResponseController(b.ResponseWriter).Flush()
	close(b.answering)
	time.Sleep(100 * time.Millisecond)
}

func TestForwardPassesOnAWholeAnswerUnderLoad(t *testing.T) {
	s := Shared(t)
	forward := s.Forward(t)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		busy := &busyMachine{ResponseWriter: w, ReadCloser: r.Body, answering: make(chan struct{})}
		r = r.Clone(r.Context())
		r.Body = busy
		forward.ServeHTTP(busy, r)
	}))
	defer proxy.Close()
	namespace := s.Namespace(t)
	access := s.Kubeconfig(t, namespace, []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create"}}})
	config, err := clientcmd.BuildConfigFromFlags("", Redirect(t, access, proxy.URL, proxy.Certificate()))
	if err != nil {
		t.Fatal(err)
	}
	config.DisableCompression = true
	sent := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "large"}, Data: map[string]string{"a": strings.Repeat("a", 100_000)}}
	got, err := kubernetes.NewForConfigOrDie(config).CoreV1().ConfigMaps(namespace).Create(t.Context(), sent, metav1.CreateOptions{})
	if err != nil || got.Data["a"] != sent.Data["a"] {
		t.Errorf("the answer has %d bytes of data: %v", len(got.Data["a"]), err)
	}
}
