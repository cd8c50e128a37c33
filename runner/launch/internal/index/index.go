// Package index keeps the objects of one resource in memory, by their labels, and follows their
// changes. To answer a list the API server goes through the whole namespace; an index does not.
//
// An index is always behind the server by an unknown time. But events come in order, so once it has
// seen a version, it has seen everything before that. [Index.Expect] turns this into a guarantee.
package index

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/util/resourceversion"
)

// Index has the objects of one resource. It is safe for concurrent use. [Follow] makes one.
type Index[T metav1.Object] struct {
	patience time.Duration

	mu      sync.Mutex
	byName  map[string]T
	byLabel map[label]map[string]T
	// version is the last one seen. It is empty while the watch is broken.
	version  string
	expected string
	// moved is closed and replaced when version changes.
	moved chan struct{}
}

type label struct{ key, value string }

// Expect makes every later [Index.Select] at least as new as this version, which a request for one
// of the watched objects has returned.
func (x *Index[T]) Expect(version string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !reached(x.expected, version) {
		x.expected = version
	}
}

// reached reports whether version is goal or a later one. If they cannot be compared, it is not.
func reached(version, goal string) bool {
	if goal == "" {
		return true
	}
	order, err := resourceversion.CompareResourceVersion(version, goal)
	return err == nil && order >= 0
}

// Select returns the objects that match, sorted by name. The caller must not change them. It returns
// false if the watch is broken or has fallen behind what is expected.
func (x *Index[T]) Select(ctx context.Context, selector labels.Selector) ([]T, bool) {
	ctx, cancel := context.WithTimeout(ctx, x.patience)
	defer cancel()
	x.mu.Lock()
	defer x.mu.Unlock()
	for goal := x.expected; x.version != ""; {
		if reached(x.version, goal) {
			return x.matching(selector), true
		}
		if !x.awaitMove(ctx) {
			break
		}
	}
	return nil, false
}

// awaitMove gives up the mutex while it waits.
func (x *Index[T]) awaitMove(ctx context.Context) bool {
	moved := x.moved
	x.mu.Unlock()
	defer x.mu.Lock()
	select {
	case <-moved:
		return true
	case <-ctx.Done():
		return false
	}
}

// matching looks only at the objects with the rarest label that the selector asks for.
func (x *Index[T]) matching(selector labels.Selector) (found []T) {
	candidates := x.byName
	requirements, _ := selector.Requirements()
	for _, r := range requirements {
		if r.Operator() != selection.Equals {
			continue
		}
		if having := x.byLabel[label{r.Key(), r.ValuesUnsorted()[0]}]; len(having) < len(candidates) {
			candidates = having
		}
	}
	for _, o := range candidates {
		if selector.Matches(labels.Set(o.GetLabels())) {
			found = append(found, o)
		}
	}
	slices.SortFunc(found, func(a, b T) int { return strings.Compare(a.GetName(), b.GetName()) })
	return found
}

func (x *Index[T]) put(o T) {
	x.remove(o.GetName())
	x.byName[o.GetName()] = o
	for key, value := range o.GetLabels() {
		l := label{key, value}
		if x.byLabel[l] == nil {
			x.byLabel[l] = map[string]T{}
		}
		x.byLabel[l][o.GetName()] = o
	}
}

func (x *Index[T]) remove(name string) {
	o, there := x.byName[name]
	if !there {
		return
	}
	delete(x.byName, name)
	for key, value := range o.GetLabels() {
		l := label{key, value}
		if delete(x.byLabel[l], name); len(x.byLabel[l]) == 0 {
			delete(x.byLabel, l)
		}
	}
}

func (x *Index[T]) moveTo(version string) {
	x.version = version
	close(x.moved)
	x.moved = make(chan struct{})
}
