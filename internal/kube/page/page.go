// Package page reads a list of the API server page by page. It does not use the pager of client-go, because the packages
// that read a state must not link client-go.
package page

import (
	"context"
	"iter"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// How many objects a page has.
const (
	Small = 500 // for Jobs, Leases and metadata
	Large = 32  // for Secrets, of up to 1 MiB each
)

// List is one page, such as a [k8s.io/api/core/v1.SecretList].
type List interface {
	runtime.Object
	GetContinue() string
}

// Func is the method List of a client.
type Func[L List] = func(context.Context, metav1.ListOptions) (L, error)

// pages yields the pages with the objects that match a label selector, and ends after an error.
func pages[L List](ctx context.Context, list Func[L], selector string, size int64) iter.Seq2[L, error] {
	return func(yield func(L, error) bool) {
		// Without a resourceVersion the server reads from etcd and not from its cache.
		opts := metav1.ListOptions{LabelSelector: selector, Limit: size}
		for {
			page, err := list(ctx, opts)
			if !yield(page, err) || err != nil || page.GetContinue() == "" {
				return
			}
			opts.Continue = page.GetContinue()
		}
	}
}

// Each calls visit for each object that matches a label selector. It holds one page of this size at a time.
func Each[L List, Item runtime.Object](ctx context.Context, list Func[L], selector string, size int64, visit func(Item)) error {
	for page, err := range pages(ctx, list, selector, size) {
		if err == nil {
			err = meta.EachListItem(page, func(item runtime.Object) error {
				visit(item.(Item))
				return nil
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
