// Package lock handles the lock that OpenTofu and Terraform keep on a state: it tells who holds the lock and whether
// that holder is dead, and releases the lock without ever taking it from a live holder.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// With the kubernetes backend the lock is a Lease. [FromLease] reads it, [Judge] decides whether it is [Free], [Alive],
// [Stale] or [Foreign], [Check] gathers what Judge needs, [Release] clears the lock by compare-and-swap, and [WaitFree]
// waits until it is free. For every other backend there is only the text that the runtime prints: [ParseText] finds the
// lock info in it, and [ClassifyUnlock] tells what a force-unlock did.
//
// A lock is never judged by its age, only by whether its holder has ended.
package lock

import (
	"context"
	"errors"
	"fmt"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// InfoAnnotation is the annotation of the lock Lease that holds the lock info as JSON.
const InfoAnnotation = "app.terraform.io/lock-info"

// ErrNoInfo means that a lock has no lock info, so that its holder is unknown.
var ErrNoInfo = errors.New("no lock info")

// ErrOtherInfo means that the lock info belongs to another lock: its ID is not the holder identity
// of the Lease.
var ErrOtherInfo = errors.New("the lock info belongs to another lock")

// Getter reads the Leases of one namespace. The LeaseInterface of client-go implements it, and so
// does kube.Leases.
type Getter interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*coordinationv1.Lease, error)
}

// Leases reads and updates the Leases of one namespace.
type Leases interface {
	Getter
	Update(ctx context.Context, lease *coordinationv1.Lease, opts metav1.UpdateOptions) (*coordinationv1.Lease, error)
}

// Lock is the state's lock as read from its Lease. The zero value is a lock that was never taken.
type Lock struct {
	Name   string
	Holder string // ID of the lock; empty if the lock is free

	// EmptyHolder is true if the holder identity is set but empty. This package treats such a lock
	// as free, but neither runtime can take or release it. [Release] repairs it, whatever ID it is
	// given.
	EmptyHolder bool

	Info    Info  // the holder; zero if the lock is free, only the ID if InfoErr is set
	InfoErr error // why the holder is unknown; matches ErrNoInfo or ErrOtherInfo, or is a parse error

	ResourceVersion string
}

// FromLease reads the lock from its Lease. A nil Lease, which stands for one that does not exist,
// is a free lock, and so is a Lease whose holder identity is empty. If the lock info is missing,
// invalid or that of another lock, the lock is still held, and InfoErr says what is wrong. (Both
// runtimes write the same ID into the holder identity and the lock info.)
func FromLease(lease *coordinationv1.Lease) Lock {
	if lease == nil {
		return Lock{}
	}
	l := Lock{Name: lease.Name, ResourceVersion: lease.ResourceVersion}
	if lease.Spec.HolderIdentity != nil {
		l.Holder = *lease.Spec.HolderIdentity
		l.EmptyHolder = l.Holder == ""
	}
	if l.Held() {
		l.Info, l.InfoErr = l.parse(lease.Annotations[InfoAnnotation])
	}
	return l
}

func (l Lock) parse(text string) (Info, error) {
	info, err := ParseInfo(text)
	if err == nil && info.ID != l.Holder {
		err = fmt.Errorf("%w: its ID is %q", ErrOtherInfo, info.ID)
	}
	if err != nil {
		return Info{ID: l.Holder}, err
	}
	return info, nil
}

// Held reports whether someone holds the lock.
func (l Lock) Held() bool { return l.Holder != "" }

// ID returns the ID to release the lock by. It is empty if the lock is free.
func (l Lock) ID() string { return l.Holder }

// Version returns the resource version of the Lease, or "none" if there is no Lease. A Job records
// it as captf.io/state-lock-version: if it is unchanged later, nobody took the lock in between.
func (l Lock) Version() string {
	if l.ResourceVersion == "" {
		return "none"
	}
	return l.ResourceVersion
}
