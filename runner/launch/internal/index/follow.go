package index

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
)

const (
	pageSize = 500
	// pause is the time between two watches. It doubles, up to maxPause, while they fail.
	pause    = 250 * time.Millisecond
	maxPause = 30 * time.Second
)

// Client is a client of client-go for one resource, whose lists have the type L.
type Client[L runtime.Object] interface {
	List(ctx context.Context, opts metav1.ListOptions) (L, error)
	Watch(ctx context.Context, opts metav1.ListOptions) (watch.Interface, error)
}

// Source says what an index holds.
type Source[T metav1.Object] struct {
	// Resource is its name in errors.
	Resource string
	Selector string
	// Trim prepares an object for the index.
	Trim func(T)
	// Changed, if not nil, is called once the index shows a change. An object that did not exist
	// before, or does not now, is the zero value.
	Changed func(before, now T)
	// Patience is how long [Index.Select] waits for an expected version.
	Patience time.Duration
	Log      *slog.Logger
}

// Follow fills an index, and keeps it up to date until ctx ends. The error is that of the first list
// or watch. After a later one, the index answers nothing until it has been filled again.
func Follow[T metav1.Object, L runtime.Object](ctx context.Context, client Client[L], source Source[T]) (*Index[T], error) {
	f := follower[T, L]{client: client, Source: source, Index: &Index[T]{
		patience: source.Patience, byName: map[string]T{}, byLabel: map[label]map[string]T{}, moved: make(chan struct{}),
	}}
	events, err := f.open(ctx)
	if err != nil {
		return nil, err
	}
	go f.run(ctx, events)
	return f.Index, nil
}

// follower is the only writer of an index's objects and version, so it reads them without the mutex.
type follower[T metav1.Object, L runtime.Object] struct {
	*Index[T]
	Source[T]
	client Client[L]
}

func (f follower[T, L]) run(ctx context.Context, events watch.Interface) {
	defer f.invalidate()
	err := f.consume(events)
	for wait := pause; ctx.Err() == nil; {
		if err == nil { // the server ends every watch after a while
			wait = pause
		} else {
			f.invalidate()
			f.Log.Warn("a watch is broken, so passes make lists until it is back", "resource", f.Resource, "error", err)
			wait = min(2*wait, maxPause)
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
			if events, err = f.open(ctx); err == nil {
				err = f.consume(events)
			}
		}
	}
}

func (f follower[T, L]) invalidate() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.moveTo("")
}

// open starts a watch where the last one has ended or, if that was broken, after a new list.
func (f follower[T, L]) open(ctx context.Context) (watch.Interface, error) {
	if f.version == "" {
		if err := f.fill(ctx); err != nil {
			return nil, fmt.Errorf("list %s: %w", f.Resource, err)
		}
	}
	events, err := f.client.Watch(ctx, metav1.ListOptions{LabelSelector: f.Selector, ResourceVersion: f.version, AllowWatchBookmarks: true})
	if err != nil {
		return nil, fmt.Errorf("watch %s: %w", f.Resource, err)
	}
	return events, nil
}

func (f follower[T, L]) fill(ctx context.Context) error {
	f.mu.Lock()
	f.expected = "" // the list includes it, or it is of a server that was restored since
	f.mu.Unlock()
	all, version, err := f.list(ctx)
	if err != nil {
		return err
	}
	f.mu.Lock()
	before := f.byName
	f.byName, f.byLabel = map[string]T{}, map[label]map[string]T{}
	for _, o := range all {
		f.put(o)
	}
	f.moveTo(version)
	f.mu.Unlock()
	for name, o := range f.byName {
		f.tell(before[name], o)
		delete(before, name)
	}
	var gone T
	for _, o := range before {
		f.tell(o, gone)
	}
	return nil
}

func (f follower[T, L]) list(ctx context.Context) (all []T, version string, err error) {
	opts := metav1.ListOptions{LabelSelector: f.Selector, Limit: pageSize}
	for {
		list, err := f.client.List(ctx, opts)
		if err != nil {
			return nil, "", err
		}
		page, err := meta.ListAccessor(list)
		if err == nil {
			err = meta.EachListItemWithAlloc(list, func(item runtime.Object) error {
				o, err := f.trimmed(item)
				all = append(all, o)
				return err
			})
		}
		if err != nil {
			return nil, "", err
		}
		if opts.Continue = page.GetContinue(); opts.Continue == "" {
			return all, page.GetResourceVersion(), nil
		}
	}
}

// consume returns when the watch has ended.
func (f follower[T, L]) consume(events watch.Interface) error {
	defer events.Stop()
	for e := range events.ResultChan() {
		if e.Type == watch.Error {
			return apierrors.FromObject(e.Object)
		}
		o, err := f.trimmed(e.Object)
		if err != nil {
			return err
		}
		before := f.byName[o.GetName()]
		f.mu.Lock()
		switch e.Type {
		case watch.Added, watch.Modified:
			f.put(o)
		case watch.Deleted:
			f.remove(o.GetName())
		}
		f.moveTo(o.GetResourceVersion())
		f.mu.Unlock()
		if e.Type != watch.Bookmark {
			f.tell(before, f.byName[o.GetName()])
		}
	}
	return nil
}

func (f follower[T, L]) trimmed(item runtime.Object) (T, error) {
	o, ok := item.(T)
	if !ok {
		return o, fmt.Errorf("the server has sent a %T", item)
	}
	o.SetManagedFields(nil)
	f.Trim(o)
	return o, nil
}

func (f follower[T, L]) tell(before, now T) {
	if f.Changed != nil {
		f.Changed(before, now)
	}
}
