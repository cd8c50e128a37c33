package locking

import (
	"slices"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/lock"
)

// others is what a run with --unlock-stale sees of the other runs with that flag.
type others struct {
	record podlease.Record // the pods in the Lease, without this run's own entry
	phase  lock.PodPhase   // the phase of record.Pod, which is the pod that may work on the state now
	lock   lock.Finding    // the state lock; it counts as foreign unless its host is in record
}

// rival returns the pod that this run has to wait for, or "". The argument given is the value of --force-unlock, by
// which a person declares a run dead although its pod lives. A lock that none of the recorded pods holds is left to the
// [Tracker], which waits for it.
func (o others) rival(given string) string {
	holder := o.lock.Lock.Info.Host()
	switch {
	case o.lock.Verdict == lock.Alive && o.lock.Lock.ID() != given:
		return holder
	case o.lock.Verdict == lock.Alive && holder == o.record.Pod:
		return ""
	case o.turnVerdict() == lock.Alive && o.record.Run != given:
		return o.record.Pod
	}
	return ""
}

// turnVerdict says whether the run that the Lease names as working on the state is alive. It uses the rule that
// [lock.Judge] applies to the holder of a lock.
func (o others) turnVerdict() lock.Verdict {
	turn := lock.Lock{Holder: o.record.Run, Info: lock.Info{Who: "@" + o.record.Pod}}
	return lock.Judge(turn, o.record.Has, o.phase)
}

// lives reports whether the holder of a lock counts as alive, given the phase of its pod.
func lives(holder lock.Info, phase lock.PodPhase) bool {
	return lock.Judge(lock.Lock{Holder: holder.ID, Info: holder}, func(string) bool { return true }, phase) == lock.Alive
}

// earlier returns the pods that stay in the Lease when this run records itself there, because they may hold the state
// lock. These are the lock's holder, if it is already listed, and the pod that worked on the state last, which may have
// taken the lock after the lock was read.
func (o others) earlier() (pods []string) {
	holder := o.lock.Lock.Info.Host()
	if slices.Contains(o.record.Earlier, holder) {
		pods = append(pods, holder)
	}
	if o.record.Pod != "" {
		pods = append(pods, o.record.Pod)
	}
	return slices.Compact(pods)
}

// afterTurn returns the content of the Lease once this run has ended. It lists only the pods that may still hold the
// state lock. holder is the lock's current holder, or nil. mayHaveLeft is true if the run's own lock may be held, or if
// its request for the lock may still arrive.
func afterTurn(own podlease.Record, holder *lock.Info, mayHaveLeft bool) podlease.Record {
	var pods []string
	if holder != nil && own.Has(holder.Host()) {
		pods = append(pods, holder.Host())
	}
	if mayHaveLeft {
		pods = append(pods, own.Pod)
	}
	return podlease.Record{Earlier: slices.Compact(pods)}
}
