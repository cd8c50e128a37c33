package forget

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/byhand"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
)

var errChanged = errors.New("nothing was removed, because the state has changed since it was shown: check that its copy is still complete")

// Nothing reports whether there is nothing to forget.
func (p Present) Nothing() bool {
	counts := func(set backup.Set) bool { return !set.Forgotten }
	hasLock := p.lock.Lock.ResourceVersion != ""
	return p.State.Version() == "" && !hasLock && len(p.runs)+len(p.Journal.Runs) == 0 && !slices.ContainsFunc(p.Copies, counts)
}

// refusal returns why the state must stay, or nil. It is a pure function.
func (r Request) refusal(p Present) error {
	return cmp.Or(r.checkOwner(p), r.CheckJobs(p.runs), checkRunLeases(p), r.checkHolder(p.lock), r.checkRecovery(p), r.checkRescues(p), r.CheckSecrets(p.State))
}

func (r Request) checkOwner(p Present) error {
	owner := r.controller(p)
	if owner == "" {
		return nil
	}
	return fmt.Errorf("%s owns the stack, and its controller still needs the state: delete it in a way that keeps its resources, "+
		"as with the deletion policy Keep, and then repeat this command", owner)
}

// controller returns the kind and name of the custom resource for which a controller runs this stack, or "" if there is
// none.
func (r Request) controller(p Present) string {
	if r.Misplaced() {
		return r.longNamedOwner(p)
	}
	for _, secret := range p.State.Found {
		if len(secret.OwnerReferences) > 0 {
			return secret.OwnerReferences[0].Kind + " " + secret.OwnerReferences[0].Name
		}
	}
	// A custom resource does not own a state that is meant to outlive it. But it owns its Jobs, and a Lease for as long
	// as it exists.
	for _, run := range p.runs {
		if run.Owner.UID != "" {
			return run.Owner.Kind + " " + run.Owner.Name
		}
	}
	for _, lease := range p.leases {
		for _, ref := range lease.OwnerReferences {
			if naming.KindOf(ref.APIVersion, ref.Kind) == r.Object.Kind && ref.Name == r.Object.Name {
				return ref.Kind + " " + ref.Name
			}
		}
	}
	return ""
}

// longNamedOwner returns the kind and name of the custom resource from which the state's suffix is derived, or "" if
// there is none.
//
// It is for a state whose suffix does not match the stack in its labels. Such a state was restored from another
// namespace, or belongs to a resource whose name has over 63 characters, of which the labels have only a hash. The
// owner references tell the two cases apart, because they have the full name.
func (r Request) longNamedOwner(p Present) string {
	owners := slices.Clone(p.jobOwners)
	for _, secret := range p.State.Found {
		owners = append(owners, secret.OwnerReferences...)
	}
	for _, lease := range p.leases {
		owners = append(owners, lease.OwnerReferences...)
	}
	for _, ref := range owners {
		o := naming.Object{Kind: naming.KindOf(ref.APIVersion, ref.Kind), Namespace: r.Object.Namespace, Name: ref.Name}
		if o.Validate() == nil && naming.Suffix(o) == r.Suffix {
			return ref.Kind + " " + ref.Name
		}
	}
	return ""
}

func checkRunLeases(p Present) error {
	if len(p.live) > 0 {
		return fmt.Errorf("job %s is running or about to start: wait for it to end", p.live[0])
	}
	return nil
}

// checkHolder returns an error unless the lock is free or may be taken over. The lock of another captf state forget
// may always be taken over. If that command was killed, it has left the lock behind. If it is still running, it has
// the same aim, and it does not delete the state once it has lost the lock.
func (r Request) checkHolder(held lock.Finding) error {
	info := held.Lock.Info
	switch {
	case held.Verdict == lock.Free, info.Operation == operation:
		return nil
	case held.Verdict != lock.Stale && r.Misplaced():
		return fmt.Errorf("the lock is held, and its holder may be alive: %s; if it is not, run `%s delete lease %s -n %s`",
			info, r.Kubectl, held.Lock.Name, r.Object.Namespace)
	case held.Verdict != lock.Stale:
		return fmt.Errorf("the lock is held, and its holder may be alive: %s; `%s lock show %s` says what to do", info, r.Captf, r.Target)
	case info.Operation == naming.OperationProxy && !r.Misplaced():
		return errors.New("a killed run may have left a lock in the root's own backend, which only the stack's next Job releases: launch a plan first")
	}
	return nil
}

func (r Request) checkRecovery(p Present) error {
	if p.Journal.Pending() && !p.Journal.Copied {
		return fmt.Errorf("a killed run has left a journal, which may name objects that the state lacks: let an apply recover them, "+
			"or push the present state to another stack of this namespace, which takes the journal along; `%s state recover %s` shows the journal", r.Captf, r.Target)
	}
	unsaved := byhand.Unsaved(p.runs)
	if len(unsaved) > 0 {
		return fmt.Errorf("job %s could not save its state, so the stored one may lack resources: `%s doctor %s` says what to do", unsaved[0], r.Captf, r.Target)
	}
	return nil
}

// checkRescues returns an error if a rescue set is ahead of the stored state. It looks at the rescue sets and not at
// the Jobs that left them, because a state under another suffix has no Jobs.
func (r Request) checkRescues(p Present) error {
	for _, set := range p.Copies {
		if set.Origin == backup.Rescue && !set.Forgotten && !p.hasReached(set) {
			namespace := r.Object.Namespace
			return fmt.Errorf("rescue set %s has serial %d of a state that a run could not save, so the stored one may lack resources: "+
				"`%s state pull %s@%s -n %s` prints it; push it to the stack that takes over, or make sure that nothing needs it, and then run `%s delete secret %s -n %s`",
				set.Name, set.Serial, r.Captf, naming.StateSecret(r.Suffix, 0), set.Name, namespace, r.Kubectl, strings.Join(set.Secrets(), " "), namespace)
		}
	}
	return nil
}

// hasReached reports whether the state has the lineage of a rescue set, and at least its serial. If there is no
// readable state, the backups count instead, because an interrupted captf state forget leaves nothing else.
func (p Present) hasReached(rescue backup.Set) bool {
	reaches := func(lineage string, serial uint64) bool { return lineage == rescue.Lineage && serial >= rescue.Serial }
	sum, _ := p.State.Read(false)
	if sum != nil {
		return reaches(sum.Lineage, sum.Serial)
	}
	return slices.ContainsFunc(p.Copies, func(set backup.Set) bool { return set.Origin == backup.Backup && reaches(set.Lineage, set.Serial) })
}
