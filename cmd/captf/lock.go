package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/state/stacklock"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

func (a *app) newLockCommand() *cobra.Command {
	return a.group("lock", "Show or release the lock on a state", a.newLockShowCommand(), a.newLockReleaseCommand())
}

// lockView is how a lock is printed.
type lockView struct {
	Object    string       `json:"object"`
	Namespace string       `json:"namespace"`
	Lease     string       `json:"lease"`
	Verdict   lock.Verdict `json:"verdict"`
	Why       string       `json:"why"`
	ID        string       `json:"id,omitempty"`
	Who       string       `json:"who,omitempty"`
	Operation string       `json:"operation,omitempty"`
	Created   *time.Time   `json:"created,omitempty"`
	Version   string       `json:"version,omitempty"` // the version of Terraform or OpenTofu that holds the lock
	Info      string       `json:"info,omitempty"`
	Pod       string       `json:"pod,omitempty"` // the holder, if it is a pod of the stack's own Jobs
	PodPhase  string       `json:"podPhase,omitempty"`
	Next      string       `json:"next"`

	name string
}

// findLock connects to the cluster, reads the lock of the state that the command line names, and finds out whether its
// holder is alive.
func (a *app) findLock(ctx context.Context, which *objectFlags, args []string) (*cluster, lock.Finding, lockView, error) {
	cl, o, err := a.object(ctx, which, args)
	if bare, isBare := errors.AsType[bareState](err); isBare {
		found, v, err := bare.lock(ctx)
		return cl, found, v, err
	}
	if err != nil {
		return nil, lock.Finding{}, lockView{}, err
	}
	found, err := cl.checkLock(ctx, o)
	if err != nil {
		return nil, found, lockView{}, err
	}
	v := cl.viewLock(cl.name(o), naming.Suffix(o), found)
	v.Object = inventory.Name(o)
	return cl, found, v, cl.known(ctx, o, found)
}

func (cl *cluster) viewLock(name, suffix string, f lock.Finding) lockView {
	v := lockView{
		Namespace: cl.namespace, Lease: naming.LockLease(suffix), Verdict: f.Verdict,
		ID: f.Lock.ID(), Who: f.Lock.Info.Who, Operation: f.Lock.Info.Operation, Version: f.Lock.Info.Version, Info: f.Lock.Info.Info,
		PodPhase: string(f.Pod), name: name,
	}
	if f.Pod != "" && f.Verdict != lock.Foreign {
		v.Pod = f.Lock.Info.Host()
	}
	if created := f.Lock.Info.Created; !created.IsZero() {
		v.Created = &created
	}
	v.Why = whyVerdict(f)
	v.Next = nextForLock(v, f.Lock.EmptyHolder, cl.programs)
	return v
}

// whyVerdict returns the text that explains why a lock counts as free, alive, stale or foreign.
func whyVerdict(f lock.Finding) string {
	host := f.Lock.Info.Host()
	switch {
	case f.Verdict == lock.Free && f.Lock.EmptyHolder:
		return "its holder is the empty string: no runtime can take or release such a lock"
	case f.Verdict == lock.Free:
		return "nobody holds it"
	case f.Verdict == lock.Alive:
		return fmt.Sprintf("its holder, pod %s of one of the stack's own Jobs, is in phase %s", host, f.Pod)
	case f.Verdict == lock.Stale && f.Pod == lock.PodNotFound:
		return fmt.Sprintf("its holder, pod %s of one of the stack's own Jobs, no longer exists", host)
	case f.Verdict == lock.Stale:
		return fmt.Sprintf("its holder, pod %s of one of the stack's own Jobs, has ended: %s", host, f.Pod)
	case f.Lock.InfoErr != nil:
		return fmt.Sprintf("its holder is unknown: %v", f.Lock.InfoErr)
	case host == "":
		return "its holder's host is unknown"
	}
	return fmt.Sprintf("its holder's host, %s, is not a pod of the stack's own Jobs: a workstation, another CI job or another stack", host)
}

// nextForLock returns what to do about a lock.
func nextForLock(v lockView, emptyHolder bool, p programs) string {
	release := fmt.Sprintf("%s lock release %s -n %s", p.captf, v.name, v.Namespace)
	switch {
	case emptyHolder:
		return "repair it: " + release
	case v.Verdict == lock.Free:
		return "nothing"
	case v.Verdict == lock.Alive:
		return "wait for the pod to end, or delete it if only a sidecar is left; its log: " + p.kubectl + " logs -f -n " + v.Namespace + " " + v.Pod
	case v.Verdict == lock.Stale && v.Operation == naming.OperationProxy:
		return "nothing: the next Job releases it, and the lock in the root's own backend"
	case v.Verdict == lock.Stale:
		return "nothing: the next Job releases it; to release it now: " + release
	}
	return fmt.Sprintf("ask %s; only when you are certain that the holder is dead: %s --foreign --id %s", unknownWhen(v.Who), release, shell.Quote(v.ID))
}

func unknownWhen(who string) string {
	if who == "" {
		return "around"
	}
	return who
}

func (cl *cluster) checkLock(ctx context.Context, o naming.Object) (lock.Finding, error) {
	return stacklock.Checker{Leases: cl.Leases, Pods: cl.Pods, Launched: cl.Phase}.Check(ctx, o, naming.Suffix(o))
}

func (a *app) newLockShowCommand() *cobra.Command {
	which, out := &objectFlags{}, &output{}
	c := &cobra.Command{
		Use: "show STACK", Short: "Show who holds the lock on a state, and whether that holder is dead",
		Annotations: stackfile.Reads.Annotations(),
		Args:        which.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			_, _, v, err := a.findLock(c.Context(), which, args)
			if err != nil {
				return err
			}
			return a.print(out, v, func() error { return a.fields(v.rows(a.now())) })
		},
	}
	which.flags(c)
	out.flags(c)
	return c
}

func (v lockView) rows(now time.Time) [][]string {
	rows := [][]string{{"stack", v.name}, {"lease", v.Namespace + "/" + v.Lease}, {"verdict", string(v.Verdict)}, {"why", v.Why}}
	if v.ID != "" {
		rows = append(rows, []string{"lock ID", v.ID}, []string{"held by", v.Who}, []string{"operation", v.Operation},
			[]string{"since", v.since(now)}, []string{"runtime", v.Version})
	}
	if v.Info != "" {
		rows = append(rows, []string{"info", v.Info})
	}
	return append(rows, []string{"do", v.Next})
}

// since formats when the lock was taken, and how long ago. That is only for display: a lock never counts as stale
// because of its age.
func (v lockView) since(now time.Time) string {
	if v.Created == nil {
		return ""
	}
	return table.Stamp(*v.Created) + " (" + duration.HumanDuration(now.Sub(*v.Created)) + " ago)"
}
