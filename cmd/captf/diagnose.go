package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/internal/plural"
	"github.com/captf/captf-runner/internal/shell"
	"github.com/captf/captf-runner/internal/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// level is how much a finding matters.
type level string

const (
	fine    level = "ok"
	note    level = "note"    // good to know, but resolves itself
	problem level = "problem" // needs a person
)

func (l level) mark() string {
	if l == problem {
		return "!!"
	}
	return string(l)
}

// finding is one observation, with the next command to run, if any.
type finding struct {
	Area  string `json:"area"` // state, lock, lease, job or copies; cluster if nothing else could be read
	Level level  `json:"level"`
	Text  string `json:"text"`
	Next  string `json:"next,omitempty"`
}

// diagnose returns the findings in the order in which to deal with them.
func (s observed) diagnose() []finding {
	switch {
	case apierrors.IsUnauthorized(s.silentErr):
		return []finding{{Area: "cluster", Level: problem, Text: "rejected your credentials: " + s.silentErr.Error(), Next: s.kubectl + " auth whoami"}}
	case s.silentErr != nil:
		return []finding{{Area: "cluster", Level: problem, Text: "does not answer: " + s.silentErr.Error(), Next: s.kubectl + " cluster-info"}}
	case s.namespaceErr != nil:
		return []finding{{Area: "cluster", Level: problem, Text: s.namespaceErr.Error(), Next: s.kubectl + " get namespace"}}
	}
	var all []finding
	for _, area := range []struct {
		name string
		err  error
		look func() []finding
	}{
		{"state", s.stateErr, s.ofState},
		{"lock", s.lockErr, s.ofLock},
		{"lease", s.leasesErr, s.ofLeases},
		{"job", s.runsErr, s.ofJobs},
		{"copies", s.copiesErr, s.ofCopies},
	} {
		found := []finding{s.unseen(area.err)}
		if area.err == nil {
			found = area.look()
		}
		for _, f := range found {
			f.Area = area.name
			all = append(all, f)
		}
	}
	return all
}

// unseen is the finding for something that could not be read.
func (s observed) unseen(err error) finding {
	if err == nil {
		return finding{}
	}
	f := finding{Level: problem, Text: "could not be read: " + err.Error(), Next: s.kubectl + " cluster-info"}
	var status apierrors.APIStatus
	if apierrors.IsForbidden(err) && errors.As(err, &status) && status.Status().Details != nil {
		d := status.Status().Details
		resource := d.Kind
		if d.Group != "" {
			resource += "." + d.Group
		}
		f.Next = fmt.Sprintf("%s auth can-i --list -n %s, then ask for access to %s", s.kubectl, s.object.Namespace, resource)
	}
	return f
}

// command returns a command of this program for this object.
func (s observed) command(words string, more ...string) string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s -n %s %s", s.captf, words, objectName(s.object), s.object.Namespace, strings.Join(more, " ")))
}

// compare returns the command that shows what a copy has and the state lacks.
func (s observed) compare(copyName string) string {
	name := objectName(s.object)
	return fmt.Sprintf("%s state diff %s %s@%s -n %s", s.captf, name, name, copyName, s.object.Namespace)
}

// explain returns the command that shows what is in a copy.
func (s observed) explain(copyName string) string {
	return fmt.Sprintf("%s state explain %s@%s -n %s", s.captf, objectName(s.object), copyName, s.object.Namespace)
}

// pull returns the command that prints a copy.
func (s observed) pull(copyName string) string {
	return fmt.Sprintf("%s state pull %s@%s -n %s", s.captf, objectName(s.object), copyName, s.object.Namespace)
}

func (s observed) ofState() []finding {
	all := s.ofReading()
	if sum := s.state.Summary; sum != nil && !s.seenChunked() {
		if warning := state.SizeWarning(sum.CompressedSize); warning != "" {
			all = append(all, finding{Level: note, Text: warning, Next: s.command("state explain")})
		}
	}
	return all
}

// seenChunked reports whether the object's runtime has split a state, which nothing else tells.
func (s observed) seenChunked() bool {
	return s.state.Summary != nil && s.state.Summary.Chunks > 1 ||
		slices.ContainsFunc(s.copies, func(c backup.Set) bool { return c.Origin == backup.Backup && c.Parts > 1 })
}

func (s observed) ofReading() []finding {
	v := s.state
	if replaced, ok := errors.AsType[*backup.ReplacedError](v.err); ok {
		b := replaced.Backup
		return []finding{{Level: problem, Text: v.Message,
			Next: "look first: " + s.compare(b.Name) + "; then: " + s.restore(b, "--lineage", shell.Quote(b.Lineage))}}
	}
	switch reason := state.Reason(v.Reason); {
	case v.Readable == "True":
		return []finding{{Level: fine, Text: fmt.Sprintf("readable: serial %d, %d %s, lineage %s",
			v.Summary.Serial, *v.Summary.Resources, plural.Of("resource", *v.Summary.Resources), v.Summary.Lineage)}}
	case reason == state.Encrypted:
		return []finding{{Level: fine, Text: fmt.Sprintf("encrypted by OpenTofu: serial %d, lineage %s; the rest needs the encryption key", v.Summary.Serial, v.Summary.Lineage)}}
	case reason == state.NotFound:
		return []finding{s.withoutState()}
	case v.unfilled && !launch.Applied(s.runs):
		return []finding{{Level: note, Text: "no state yet: the first init was killed before it wrote one; the next Job continues from there"}}
	case state.Damaged(v.err) && (s.lock.Verdict == lock.Alive || s.lock.Verdict == lock.Foreign):
		return []finding{{Level: note, Text: "cannot be read now, but the holder of the lock may be writing it: " + v.Message,
			Next: "once the holder is gone: " + s.command("doctor")}}
	case v.cure:
		return []finding{{Level: problem, Text: v.Message, Next: v.Next}}
	}
	return []finding{{Level: problem, Text: v.Message, Next: s.restoreNewest()}}
}

// withoutState uses the Jobs to decide whether a missing state is lost, if no copy shows that it
// is.
func (s observed) withoutState() finding {
	switch {
	case launch.Applied(s.runs):
		return finding{Level: problem, Text: "lost: a Job has applied, but the Secret is gone; the next apply would create everything again", Next: s.restoreNewest()}
	case len(s.runs)+len(s.copies) > 0 || s.state.Next == "":
		return finding{Level: note, Text: "no state: nothing was applied yet, or everything was destroyed"}
	}
	return finding{Level: note, Text: "no object of this name has a state, a Job or a copy", Next: s.state.Next}
}

// gone reports whether there is no state and none is expected.
func (s observed) gone() bool {
	return s.state.Reason == string(state.NotFound) && !launch.Applied(s.runs)
}

// restore returns the command that restores a copy. The user fills in IMAGE and ROOT, which are
// those of the object's other Jobs. A copy that the runtime may be unable to store is to be pulled.
func (s observed) restore(c backup.Set, flags ...string) string {
	restore := s.command("launch restore", "--image IMAGE -f ROOT --backup", c.Name, strings.Join(flags, " "))
	shrink := "it is too large for a Secret, so make it smaller or store it elsewhere: " + s.pull(c.Name) + " > state.json"
	switch {
	case c.Size <= state.ChunkSize:
		return restore
	case s.tooLarge():
		return shrink
	case s.seenChunked():
		return restore
	}
	return "only with Terraform 1.6 or later: " + restore + "; otherwise " + shrink
}

// restoreNewest returns the command for a state that is missing or unreadable.
func (s observed) restoreNewest() string {
	if best, ok := s.newest(); ok {
		return s.restore(best)
	}
	return "there is no complete copy; list what exists: " + s.kubectl + " get secret -n " + s.object.Namespace + " -l tfstateSecretSuffix=" + naming.Suffix(s.object)
}

// newest returns the newest complete copy. It does not go by serial, because a restore may set that
// back.
func (s observed) newest() (backup.Set, bool) {
	for _, c := range s.copies {
		if c.Complete() {
			return c, true
		}
	}
	return backup.Set{}, false
}

func (s observed) ofLock() []finding {
	v := viewLock(s.object, s.lock, s.programs)
	text := fmt.Sprintf("%s: %s", v.Verdict, v.Why)
	switch {
	case s.lock.Lock.EmptyHolder:
		return []finding{{Level: problem, Text: text, Next: s.command("lock release")}}
	case v.Verdict == lock.Free:
		return []finding{{Level: fine, Text: text}}
	}
	text += fmt.Sprintf("; held by %s for %s since %s, ID %s", table.OrDash(v.Who), table.OrDash(v.Operation), table.OrDash(table.Stamp(s.lock.Lock.Info.Created)), v.ID)
	switch v.Verdict {
	case lock.Alive:
		return []finding{{Level: fine, Text: text, Next: fmt.Sprintf("%s logs -f -n %s %s", s.kubectl, s.object.Namespace, v.Pod)}}
	case lock.Stale:
		return []finding{{Level: note, Text: text + "; the next Job releases it", Next: s.command("lock release")}}
	}
	return []finding{{Level: problem, Text: text, Next: "make sure that the holder is dead, then: " + s.command("lock release", "--foreign --id", shell.Quote(v.ID))}}
}

func (s observed) ofLeases() []finding {
	var all []finding
	for _, l := range s.leases {
		f := finding{Level: fine, Text: fmt.Sprintf("%s lease of %s: %s", l.Kind, l.Owner, l.Why)}
		if l.Status == lease.Live && l.Job != "" {
			f.Text += "; job " + l.Job
			if l.Owner != objectName(s.object) {
				f.Text += "; " + objectName(s.object) + " waits for it"
			}
			f.Next = fmt.Sprintf("%s get job,pod -n %s -l batch.kubernetes.io/job-name=%s", s.kubectl, s.object.Namespace, l.Job)
		}
		all = append(all, f)
	}
	if len(all) == 0 {
		all = append(all, finding{Level: fine, Text: "none: " + noLease(s.object)})
	}
	return all
}

func (s observed) ofCopies() []finding {
	var all []finding
	complete, without := 0, "no backup"
	for _, c := range s.copies {
		switch {
		case c.Origin == backup.Rescue:
			all = append(all, s.ofRescue(c))
		case c.Complete():
			complete++
		default:
			without = "no complete backup"
		}
	}
	f := finding{Level: fine, Text: fmt.Sprintf("%d complete %s", complete, plural.Of("backup", complete))}
	if complete == 0 && s.state.Summary != nil {
		f = finding{Level: note, Text: without, Next: s.command("state backup")}
	}
	return append(all, f)
}

// ofRescue reports whether a rescue set has something that the state lacks.
func (s observed) ofRescue(c backup.Set) finding {
	in := s.state.Summary
	switch text := fmt.Sprintf("rescue set %s has serial %d", c.Name, c.Serial); {
	case s.gone():
		return finding{Level: note, Text: text + ", but the state is gone: if none of its resources exist any more, delete the set", Next: s.explain(c.Name)}
	case !c.Complete():
		return finding{Level: problem, Text: text + ", but is incomplete", Next: s.command("state rescue")}
	case in == nil:
		return finding{Level: problem, Text: text + ", and there is no readable state", Next: s.restore(c)}
	case in.Lineage != c.Lineage:
		return finding{Level: note, Text: text + ", but another lineage than the state", Next: s.compare(c.Name)}
	case in.Serial >= c.Serial:
		return finding{Level: note, Text: fmt.Sprintf("%s, the state has %d: if the state contains its changes, delete the set", text, in.Serial), Next: s.compare(c.Name)}
	case s.tooLarge():
		return finding{Level: problem, Text: fmt.Sprintf("%s, the state has only %d: it lacks the changes of a run, and the newer state is too large for a Secret: "+
			"make it smaller or store it elsewhere before running anything else", text, in.Serial), Next: s.pull(c.Name) + " > state.json"}
	default:
		return finding{Level: problem, Text: fmt.Sprintf("%s, the state has only %d: it lacks the changes of a run; restore the set before running anything else", text, in.Serial),
			Next: "look first: " + s.compare(c.Name) + "; then: " + s.restore(c)}
	}
}
