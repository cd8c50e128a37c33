package reader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
)

// pollEvery is how often a list looks whether the informer has caught up.
const pollEvery = time.Millisecond

var errStalled = errors.New("the API server has not ended the last watch in time, so its events may be lost")

// object is a pointer to a Kubernetes object.
type object interface {
	metav1.Object
	runtime.Object
}

// informer is an informer of client-go that knows when its cache may be used. A plain one answers from
// whatever it has, however old that is. This one answers only while a watch request is open and within
// its lifetime, and only once it has seen every version that it was told to expect. Events come in order,
// so it has then seen everything before those versions too.
type informer[T object] struct {
	Timing
	resource string // the name of the resource, such as "jobs", for error messages
	client   client
	selector string
	// trim removes what no pass needs from an object, before that is kept.
	trim func(T)
	// indexers has the indexes of the cache. An index that is named like a label is used for the selectors that require
	// a value of that label.
	indexers cache.Indexers
	handler  cache.ResourceEventHandlerFuncs

	store cache.Indexer
	// opened gets the outcome of the first list and watch.
	opened chan error

	mu       sync.Mutex
	expected string
	// request is the context of the newest watch request. It is nil after a list.
	request context.Context
}

// client lists and watches one resource.
type client struct {
	list  cache.ListWithContextFunc
	watch cache.WatchFuncWithContext
}

// clientOf wraps a typed or a metadata client of client-go, whose lists have the type L.
func clientOf[L runtime.Object](c interface {
	List(context.Context, metav1.ListOptions) (L, error)
	Watch(context.Context, metav1.ListOptions) (watch.Interface, error)
}) client {
	list := func(ctx context.Context, opts metav1.ListOptions) (runtime.Object, error) { return c.List(ctx, opts) }
	return client{list: list, watch: c.Watch}
}

// listThenWatch keeps an informer from streaming its lists through a watch, whose lifetime a long list
// could exceed.
type listThenWatch struct{ *cache.ListWatch }

func (listThenWatch) IsWatchListSemanticsUnSupported() bool { return true }

// start runs the informer until ctx ends. It returns once the cache is filled and watched.
func (i *informer[T]) start(ctx context.Context) error {
	var zero T
	store, controller := cache.NewInformerWithOptions(cache.InformerOptions{
		Logger:        new(logr.FromContextOrDiscard(ctx)),
		ListerWatcher: listThenWatch{&cache.ListWatch{ListWithContextFunc: i.list, WatchFuncWithContext: i.watch}},
		ObjectType:    zero,
		Indexers:      i.indexers,
		Handler:       i.handler,
		Transform: func(item any) (any, error) {
			item.(T).SetManagedFields(nil)
			i.trim(item.(T))
			return item, nil
		},
	})
	i.store = store.(cache.Indexer)
	i.opened = make(chan error, 1)
	go controller.RunWithContext(ctx)
	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-i.opened:
		if err != nil {
			return err
		}
	}
	if !cache.WaitFor(ctx, "", controller.HasSyncedChecker()) {
		return ctx.Err()
	}
	return nil
}

// report passes the outcome of a list or watch request to [informer.start], which waits for the first one. It returns
// err with the verb and the resource added.
func (i *informer[T]) report(verb string, err error) error {
	if err != nil {
		err = fmt.Errorf("%s %s: %w", verb, i.resource, err)
	}
	select {
	case i.opened <- err:
	default:
	}
	return err
}

const pageSize = 500

// list reads one page of a list. It always asks for the newest data, whereas a plain informer would accept data of any
// age.
func (i *informer[T]) list(ctx context.Context, opts metav1.ListOptions) (runtime.Object, error) {
	if opts.Continue == "" {
		i.mu.Lock()
		i.request = nil
		// the new list includes that version, unless the server was restored and will never reach it
		i.expected = ""
		i.mu.Unlock()
	}
	list, err := i.client.list(ctx, metav1.ListOptions{LabelSelector: i.selector, Limit: pageSize, Continue: opts.Continue})
	if err != nil {
		return nil, i.report("list", err)
	}
	i.expect(list.(metav1.ListInterface).GetResourceVersion())
	return list, nil
}

// watch opens a watch request. A connection that has stalled looks like a namespace in which nothing
// happens, except that the request does not end when the server was asked to end it. The error that
// follows makes the informer list again.
func (i *informer[T]) watch(ctx context.Context, opts metav1.ListOptions) (watch.Interface, error) {
	if errors.Is(i.watchError(), context.DeadlineExceeded) {
		return nil, i.report("watch", errStalled)
	}
	opts.LabelSelector = i.selector
	opts.TimeoutSeconds = new(int64(i.Lifetime / time.Second))
	ctx, cancel := context.WithTimeout(ctx, i.Lifetime*3/2)
	events, err := i.client.watch(ctx, opts)
	if err != nil {
		cancel()
		return nil, i.report("watch", err)
	}
	i.mu.Lock()
	i.request = ctx
	i.mu.Unlock()
	return cancelOnStop{events, cancel}, i.report("watch", nil)
}

// cancelOnStop ends the context of a watch request when the informer is done with it.
type cancelOnStop struct {
	watch.Interface
	cancel context.CancelFunc
}

func (c cancelOnStop) Stop() {
	c.cancel()
	c.Interface.Stop()
}

// watchError returns nil while a watch request is open and within its lifetime.
func (i *informer[T]) watchError() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.request == nil {
		return ErrUnproven
	}
	return i.request.Err()
}

// expect makes every later read from the cache wait until the cache has reached this resource version. The version
// comes from the API server's answer to a request for the watched resource.
func (i *informer[T]) expect(version string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !reached(i.expected, version) {
		i.expected = version
	}
}

// reached reports whether a resource version is the same as the goal, or later. It reports true for an empty goal, and
// false if the two cannot be compared.
func reached(version, goal string) bool {
	if goal == "" {
		return true
	}
	order, err := resourceversion.CompareResourceVersion(version, goal)
	return err == nil && order >= 0
}

// current waits until the cache is as new as expected. It returns false if the cache must not be used.
func (i *informer[T]) current(ctx context.Context) bool {
	i.mu.Lock()
	goal := i.expected
	i.mu.Unlock()
	err := wait.PollUntilContextTimeout(ctx, pollEvery, i.Patience, true, func(context.Context) (bool, error) {
		version := i.store.LastStoreSyncResourceVersion()
		if version == "" { // the program has turned off client-go's feature AtomicFIFO
			return false, ErrUnproven
		}
		return reached(version, goal), i.watchError()
	})
	return err == nil
}

// has reports whether an object is known to exist.
func (i *informer[T]) has(ctx context.Context, namespace, name string) bool {
	if !i.current(ctx) {
		return false
	}
	_, found, _ := i.store.GetByKey(cache.NewObjectName(namespace, name).String()) // a store in memory cannot fail
	return found
}

// matching returns the objects that the selector matches, sorted by name, or [ErrUnproven].
func (i *informer[T]) matching(ctx context.Context, selector labels.Selector) ([]T, error) {
	var index, value string
	for key := range i.indexers {
		required, ok := selector.RequiresExactMatch(key)
		if ok {
			index = key
			value = required
		}
	}
	found, err := i.indexed(ctx, index, value)
	return slices.DeleteFunc(found, func(o T) bool { return !selector.Matches(labels.Set(o.GetLabels())) }), err
}

// indexed returns the objects that have this value in an index, sorted by name, or [ErrUnproven]. The
// index "" has all objects.
func (i *informer[T]) indexed(ctx context.Context, index, value string) ([]T, error) {
	if !i.current(ctx) {
		return nil, ErrUnproven
	}
	var items []any
	if index == "" {
		items = i.store.List()
	} else {
		items, _ = i.store.ByIndex(index, value) // it fails only for an unknown index
	}
	found := make([]T, len(items))
	for n, item := range items {
		found[n] = item.(T)
	}
	slices.SortFunc(found, func(a, b T) int { return strings.Compare(a.GetName(), b.GetName()) })
	return found, nil
}

// byLabels returns an index for each of the labels.
func byLabels(keys ...string) cache.Indexers {
	indexers := cache.Indexers{}
	for _, key := range keys {
		indexers[key] = byLabel(key)
	}
	return indexers
}

func byLabel(key string) cache.IndexFunc {
	return func(item any) ([]string, error) {
		value, has := item.(metav1.Object).GetLabels()[key]
		if !has {
			return nil, nil
		}
		return []string{value}, nil
	}
}
