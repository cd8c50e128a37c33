package locking

import (
	"slices"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/lock"
)

// others is what a run with --unlock-stale sees of the other runs with that flag.
type others struct {
	record podlease.Record // without the entry of the run itself
	phase  lock.PodPhase   // of the pod whose turn it is
	lock   lock.Finding    // it is foreign unless its host is in record
}

// rival returns the pod to wait for, or "". given is the value of --force-unlock, by which a person says that
// a run is dead although its pod lives. A foreign lock is left to the [Tracker], which waits for it.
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

// turnVerdict judges the turn by the rule for a lock.
func (o others) turnVerdict() lock.Verdict {
	turn := lock.Lock{Holder: o.record.Run, Info: lock.Info{Who: "@" + o.record.Pod}}
	return lock.Judge(turn, o.record.Has, o.phase)
}

// lives judges the pod of any holder by the rule for a lock.
func lives(holder lock.Info, phase lock.PodPhase) bool {
	return lock.Judge(lock.Lock{Holder: holder.ID, Info: holder}, func(string) bool { return true }, phase) == lock.Alive
}

// earlier returns the pods that stay on record when a run takes the turn: the holder of the lock, and the pod that
// had the turn, which may have taken the lock after that was read.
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

// afterTurn returns the record that a run leaves at its end. holder is that of the lock, or nil. mayHaveLeft says
// that the run's own lock may be held, or that its request for one may still arrive.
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
