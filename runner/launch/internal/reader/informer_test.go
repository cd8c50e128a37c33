//go:build integration

package reader

import (
	"context"
	"errors"
	"os"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

func TestMain(m *testing.M) { os.Exit(kubetest.Run(m)) }

// cluster is an informer on ConfigMaps, whose watches a test can end, refuse or leave without events.
type cluster struct {
	*testing.T
	*informer[*corev1.ConfigMap]
	api     typedcorev1.ConfigMapInterface
	changes chan string
	// next has what the next watch request gets, in place of the server's answer.
	next chan func(context.Context) (watch.Interface, error)
	open atomic.Pointer[watch.Interface]
}

func watchConfigMaps(t *testing.T, lifetime time.Duration) *cluster {
	server := kubetest.Shared(t)
	c := &cluster{
		T: t, api: server.Clientset().CoreV1().ConfigMaps(server.Namespace(t)),
		changes: make(chan string, 10), next: make(chan func(context.Context) (watch.Interface, error), 1),
	}
	c.informer = &informer[*corev1.ConfigMap]{
		Patience: time.Minute, Lifetime: lifetime, client: clientOf(c.api), trim: func(*corev1.ConfigMap) {},
		indexers: cache.Indexers{},
		handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(item any) { c.changes <- "add " + item.(*corev1.ConfigMap).Name },
			DeleteFunc: func(any) { c.changes <- "delete" },
		},
	}
	c.client.watch = func(ctx context.Context, opts metav1.ListOptions) (watch.Interface, error) {
		select {
		case answer := <-c.next:
			return answer(ctx)
		default:
		}
		events, err := c.api.Watch(ctx, opts)
		if err != nil {
			return nil, err
		}
		c.open.Store(&events)
		return events, nil
	}
	return c
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) create(name string) {
	c.Helper()
	_, err := c.api.Create(c.Context(), &corev1.ConfigMap{Name: name}, metav1.CreateOptions{})
	c.must(err)
}

func (c *cluster) changed(want string) {
	c.Helper()
	select {
	case got := <-c.changes:
		if got != want {
			c.Errorf("the change is %s, want %s", got, want)
		}
	case <-time.After(time.Minute):
		c.Fatalf("no change, want %s", want)
	}
}

// shows waits until the informer answers, with this many objects.
func (c *cluster) shows(want int) {
	c.Helper()
	c.must(wait.PollUntilContextTimeout(c.Context(), 10*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		got, err := c.matching(ctx, labels.Everything())
		return err == nil && len(got) == want, nil
	}))
}

func TestInformerAfterABrokenWatch(t *testing.T) {
	t.Parallel()
	c := watchConfigMaps(t, time.Hour)
	c.create("a")
	c.must(c.start(t.Context()))
	c.changed("add a")
	c.create("b")
	c.changed("add b")

	c.next <- func(ctx context.Context) (watch.Interface, error) {
		if _, err := c.matching(ctx, labels.Everything()); !errors.Is(err, ErrUnproven) {
			t.Errorf("without a watch, the error is %v", err)
		}
		return nil, errors.Join(errors.New("too old"), c.api.Delete(ctx, "a", metav1.DeleteOptions{}))
	}
	(*c.open.Load()).Stop()
	c.changed("delete") // from a new list
	c.shows(1)
}

func TestInformerListsAgainAfterAStalledWatch(t *testing.T) {
	t.Parallel()
	c := watchConfigMaps(t, time.Second)
	c.client.watch = func(ctx context.Context, _ metav1.ListOptions) (watch.Interface, error) {
		silent := watch.NewFake()
		context.AfterFunc(ctx, silent.Stop)
		return silent, nil
	}
	c.must(c.start(t.Context()))
	c.create("a")
	c.changed("add a")
	c.shows(1)
}

// The server ends each watch in time, so a namespace in which nothing happens needs no second list.
func TestInformerTrustsAQuietWatch(t *testing.T) {
	t.Parallel()
	c := watchConfigMaps(t, 4*time.Second)
	var lists atomic.Int32
	live := c.client
	watches := make(chan struct{}, 10)
	c.client.list = func(ctx context.Context, opts metav1.ListOptions) (runtime.Object, error) {
		lists.Add(1)
		return live.list(ctx, opts)
	}
	c.client.watch = func(ctx context.Context, opts metav1.ListOptions) (watch.Interface, error) {
		watches <- struct{}{}
		return live.watch(ctx, opts)
	}
	c.must(c.start(t.Context()))
	<-watches
	<-watches
	c.create("a")
	c.changed("add a")
	if lists.Load() != 1 {
		t.Errorf("%d lists, want 1", lists.Load())
	}
}
