// Package reader lists the Jobs, pods and Secrets of an object, either live, which means from the API server, or from
// the cache of a watch. It serves the passes of package launch, each of which is one step of reconciling one object.
//
// To answer a list the API server goes through the whole namespace, so live lists make n objects cost n². A watch is
// cheap, but may be behind. A pass may wait or report on that basis, because the next event corrects it. Before any
// other action, the pass tells its [Reader] what it relies on. If the watch cannot guarantee that, the reader returns
// [ErrUnproven], and the pass is repeated with a live reader.
package reader

import (
	"context"
	"errors"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrUnproven means that the watch may be too far behind for what the pass is about to do, so that the pass has to be
// repeated with a live reader. A live reader never returns it.
var ErrUnproven = errors.New("the watch is no sufficient basis")

// Reader reads for one pass over one object. The caller must not change what it returns.
type Reader interface {
	// Clients returns the clients for all other requests of the pass. Their lists of Secrets may come from the watch.
	// Later lists always show what was written through these clients.
	Clients() Clients
	// Jobs returns the launcher's Jobs that have the object's labels.
	Jobs(ctx context.Context) ([]*batchv1.Job, error)
	// Pods returns the pods that have the object's labels.
	Pods(ctx context.Context) ([]*corev1.Pod, error)
	// MayHaveState returns false if it is known, without a request, that the state has no Secret.
	MayHaveState(ctx context.Context) bool

	// RequireLive fails unless all lists are live.
	RequireLive() error
	// RequireSecret returns [ErrUnproven] if the lists of Secrets may be from before the named Secret was created.
	RequireSecret(ctx context.Context, name string) error
	// Confirm returns [ErrUnproven] if a list of Secrets that the pass has used had missed a change which came before
	// the pass's last write.
	Confirm(ctx context.Context) error
	// NoticesChanges reports whether Confirm also fails if somebody else has written a Secret after the pass has listed
	// the Secrets. A live reader does not notice that.
	NoticesChanges() bool
}

// Clients are the clients of one namespace.
type Clients struct {
	Jobs    Jobs
	Pods    Pods
	Secrets Secrets
}

// Jobs is the part of client-go's JobInterface that this package uses.
type Jobs interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*batchv1.Job, error)
	List(ctx context.Context, opts metav1.ListOptions) (*batchv1.JobList, error)
	Create(ctx context.Context, job *batchv1.Job, opts metav1.CreateOptions) (*batchv1.Job, error)
	Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*batchv1.Job, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Secrets is the part of client-go's SecretInterface that this package uses.
type Secrets = rootstore.Secrets

// Pods is the part of client-go's PodInterface that this package uses.
type Pods interface {
	List(ctx context.Context, opts metav1.ListOptions) (*corev1.PodList, error)
}

// Session makes the readers for consecutive passes over one object. Each pass sees what those before it
// have done. A session is not safe for concurrent use.
type Session struct {
	live  Live
	watch *Watch
	// secrets has what the API server has last returned for each name.
	secrets map[string]*corev1.Secret
	// deleted has the UIDs of the Jobs that the passes have deleted, so that lists from the watch can leave them out. A
	// delete request returns no resource version that the watch could wait for.
	deleted []types.UID
}

// NewSession returns a session. w is nil if there is no watch.
func NewSession(c Clients, w *Watch, o naming.Object) *Session {
	s := &Session{watch: w, secrets: map[string]*corev1.Secret{}}
	if w != nil {
		c.Jobs = trackedJobs{c.Jobs, s}
	}
	s.live = NewLive(c, o)
	return s
}

// Readers returns the readers with which to try one pass, the cheapest first. The last is live.
func (s *Session) Readers() []Reader {
	if s.watch == nil {
		return []Reader{s.live}
	}
	return []Reader{newWatched(s), s.live}
}
