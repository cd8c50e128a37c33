package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/state/stacklock"
	"github.com/captf/captf-runner/internal/state/trust"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// Level is how much a finding matters.
type Level string

const (
	Fine    Level = "ok"
	Note    Level = "note"    // good to know, but not a problem
	Problem Level = "problem" // needs a person
)

// Mark returns the level as a table shows it.
func (l Level) Mark() string {
	if l == Problem {
		return "!!"
	}
	return string(l)
}

// Finding is one observation, with the next command to run, if any.
type Finding struct {
	Area  string `json:"area"` // status, state, lock, lease, job, journal or copies; cluster if nothing else could be read
	Level Level  `json:"level"`
	Text  string `json:"text"`
	Next  string `json:"next,omitempty"`
	// Steps has the same advice as Next, split into sentences and commands. It is empty if Next is just one command.
	Steps []next.Part `json:"steps,omitempty"`

	story []string // for a stopped run: the sentences with which Text begins, before its steps
}

// Diagnose returns the findings in the order in which to deal with them.
func (s Observed) Diagnose() []Finding {
	switch {
	case apierrors.IsUnauthorized(s.SilentErr):
		return []Finding{{Area: "cluster", Level: Problem, Text: "rejected your credentials: " + s.SilentErr.Error(), Next: s.Kubectl + " auth whoami"}}
	case s.SilentErr != nil:
		return []Finding{{Area: "cluster", Level: Problem, Text: "does not answer: " + s.SilentErr.Error(), Next: s.Kubectl + " cluster-info"}}
	case s.NamespaceErr != nil:
		return []Finding{{Area: "cluster", Level: Problem, Text: s.NamespaceErr.Error(), Next: s.Kubectl + " get namespace"}}
	}
	var all []Finding
	for _, area := range []struct {
		name string
		err  error
		look func() []Finding
	}{
		{"state", s.StateErr, s.ofState},
		{"lock", s.LockErr, s.ofLock},
		{"lease", s.LeasesErr, s.ofLeases},
		{"job", s.RunsErr, s.ofJobs},
		{"journal", s.JournalErr, s.ofJournal},
		{"copies", s.CopiesErr, s.ofCopies},
	} {
		found := []Finding{s.unseen(area.err)}
		if area.err == nil {
			found = area.look()
		}
		for _, f := range found {
			f.Area = area.name
			all = append(all, f)
		}
	}
	return append(s.ofConditions(all), all...)
}

// unseen is the finding for something that could not be read.
func (s Observed) unseen(err error) Finding {
	if err == nil {
		return Finding{}
	}
	f := Finding{Level: Problem, Text: "could not be read: " + err.Error(), Next: s.Kubectl + " cluster-info"}
	var status apierrors.APIStatus
	if apierrors.IsForbidden(err) && errors.As(err, &status) && status.Status().Details != nil {
		d := status.Status().Details
		resource := d.Kind
		if d.Group != "" {
			resource += "." + d.Group
		}
		return f.with(do("", s.Kubectl+" auth can-i --list -n "+s.Object.Namespace), do("then ask for access to "+resource))
	}
	return f
}

// command returns the command line of a captf subcommand for this stack, with further arguments.
func (s Observed) command(words string, more ...string) string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s -n %s %s", s.Captf, words, s.Name, s.Object.Namespace, strings.Join(more, " ")))
}

// compare returns the command that shows how a backup or a rescue set differs from the state.
func (s Observed) compare(copyName string) string {
	name := s.Name
	return fmt.Sprintf("%s state diff %s %s@%s -n %s", s.Captf, name, name, copyName, s.Object.Namespace)
}

// explain returns the command that describes the content of a backup or a rescue set.
func (s Observed) explain(copyName string) string {
	return fmt.Sprintf("%s state explain %s@%s -n %s", s.Captf, s.Name, copyName, s.Object.Namespace)
}

// pull returns the command that prints a backup or a rescue set.
func (s Observed) pull(copyName string) string {
	return fmt.Sprintf("%s state pull %s@%s -n %s", s.Captf, s.Name, copyName, s.Object.Namespace)
}

func (s Observed) ofState() []Finding {
	if s.Forgotten != "" && s.verdict() == trust.Unwritten {
		return []Finding{{Level: Note, Text: s.Forgotten}}
	}
	all := s.ofReading()
	if warning := cmp.Or(s.Twin, s.Forgotten); warning != "" {
		all = append(all, Finding{Level: Note, Text: warning})
	}
	if sum := s.State.Summary; sum != nil && !s.seenChunked() {
		if warning := state.SizeWarning(sum.CompressedSize); warning != "" {
			all = append(all, Finding{Level: Note, Text: warning, Next: s.command("state explain")})
		}
	}
	return all
}

// seenChunked reports whether the state or a backup of it has several Secrets. That is the only evidence that the
// stack's runtime can split a large state, as Terraform does and OpenTofu does not.
func (s Observed) seenChunked() bool {
	return s.State.Summary != nil && s.State.Summary.Chunks > 1 ||
		slices.ContainsFunc(s.Copies, func(c backup.Set) bool { return c.Origin == backup.Backup && c.Parts > 1 })
}

// verdict says whether the state is sound, lost, damaged or not written yet, by the same rule as a launcher uses.
func (s Observed) verdict() trust.Verdict {
	return s.State.Verdict(trust.Circumstances{Applied: launch.Applied(s.Runs), Lock: &s.Lock, Mendable: stacklock.Mendable(s.Journal, s.Lock)})
}

func (s Observed) ofReading() []Finding {
	v, message := s.State, state.Readable(s.State.Err).Message
	if replaced, ok := errors.AsType[*backup.ReplacedError](v.Err); ok {
		b := replaced.Backup
		return []Finding{Finding{Level: Problem, Text: message}.with(s.compareAndRestore(b, "--lineage", shell.Quote(b.Lineage))...)}
	}
	switch verdict := s.verdict(); {
	case v.Err == nil:
		text := fmt.Sprintf("readable: serial %d, %d %s, lineage %s", v.Summary.Serial, v.Summary.Instances, plural.Of("resource", v.Summary.Instances), v.Summary.Lineage)
		return []Finding{{Level: Fine, Text: text}}
	case verdict == trust.Sound:
		return []Finding{{Level: Fine, Text: fmt.Sprintf("encrypted by OpenTofu: serial %d, lineage %s; the rest needs the encryption key", v.Summary.Serial, v.Summary.Lineage)}}
	case verdict == trust.Elsewhere:
		return []Finding{{Level: Fine, Text: message + "; only its Jobs see it, and it has no backups here"}}
	case verdict == trust.Lost:
		return []Finding{Finding{Level: Problem, Text: "lost: a Job has applied, but the Secret is gone; the next apply would create everything again"}.with(s.restoreNewest()...)}
	case verdict == trust.Unwritten:
		return []Finding{s.withoutState()}
	case verdict == trust.Changing:
		f := Finding{Level: Note, Text: "cannot be read now, but the holder of the lock may be writing it: " + message}
		return []Finding{f.with(do("once the holder is gone:", s.command("doctor")))}
	case verdict == trust.Torn:
		return []Finding{{Level: Note, Text: "torn by a killed run; leave its lock alone, and the next Job mends it: " + message}}
	// Advise no restore: every backup is older than this state, so resources would be forgotten.
	case errors.Is(v.Err, state.TooLarge):
		return []Finding{{Level: Problem, Text: message, Next: s.command("state pull")}}
	case v.Cure:
		return []Finding{{Level: Problem, Text: message, Next: v.Next}}
	}
	return []Finding{Finding{Level: Problem, Text: message}.with(s.restoreNewest()...)}
}

// withoutState returns the finding for a stack that has no state and is not expected to have one.
func (s Observed) withoutState() Finding {
	switch {
	case s.State.Unclaimed:
		return Finding{Level: Note, Text: "no state yet, only the empty one that a terraform_remote_state leaves; the next Job adopts it"}
	case s.State.Unfilled:
		return Finding{Level: Note, Text: "no state yet: the first init was killed before it wrote one; the next Job continues from there"}
	case len(s.Runs)+len(s.Copies) > 0 || s.State.Next == "":
		return Finding{Level: Note, Text: "no state: nothing was applied yet, or everything was destroyed"}
	}
	return Finding{Level: Note, Text: "no stack of this name has a state, a Job or a copy", Next: s.State.Next}
}

// gone reports whether the stack has no state, and no Job shows that it should have one.
func (s Observed) gone() bool {
	return state.ReasonOf(s.State.Err) == state.NotFound && !launch.Applied(s.Runs)
}

// restore returns the steps that restore a backup or a rescue set. The user fills in IMAGE and ROOT, as in the stack's
// other Jobs. If the copy may be too large for the runtime to store, the advice is to download it instead.
func (s Observed) restore(c backup.Set, flags ...string) []next.Part {
	restore := s.command("launch restore", "--image IMAGE -f ROOT --backup", c.Name, strings.Join(flags, " "))
	// A stack of plain Jobs is restored by captf state push, which refuses to run while a recovery is pending.
	if s.isStandalone() && !s.Journal.Pending() {
		restore = s.pullAndPush(c)
	}
	const shrink = "it is too large for a Secret, so make it smaller or store it elsewhere:"
	pull := s.pull(c.Name) + " > state.json"
	switch {
	case c.Size <= state.ChunkSize:
		return []next.Part{do("", restore)}
	case s.tooLarge():
		return []next.Part{do(shrink, pull)}
	case s.seenChunked():
		return []next.Part{do("", restore)}
	}
	return []next.Part{do("only with Terraform 1.6 or later:", restore), do("otherwise "+shrink, pull)}
}

func (s Observed) compareAndRestore(c backup.Set, flags ...string) []next.Part {
	restore := s.restore(c, flags...)
	restore[0].Text = strings.TrimSpace("then: " + restore[0].Text)
	return append([]next.Part{do("look first:", s.compare(c.Name))}, restore...)
}

// restoreNewest returns the steps that restore the newest complete backup or rescue set, for a state that is missing or
// unreadable. If there is no complete one, the steps list the Secrets that exist.
func (s Observed) restoreNewest() []next.Part {
	if best, ok := s.newest(); ok {
		return s.restore(best)
	}
	list := s.Kubectl + " get secret -n " + s.Object.Namespace + " -l tfstateSecretSuffix=" + naming.Suffix(s.Object)
	return []next.Part{do("there is no complete copy; list what exists:", list)}
}

// newest returns the newest complete backup or rescue set. It goes by time and not by serial, because a restore may
// lower the serial.
func (s Observed) newest() (backup.Set, bool) {
	for _, c := range s.Copies {
		if c.Complete() {
			return c, true
		}
	}
	return backup.Set{}, false
}

func (s Observed) ofLock() []Finding {
	v, info := s.Lock, s.Lock.Lock.Info
	text := fmt.Sprintf("%s: %s", v.Verdict, s.LockWhy)
	switch {
	case s.Lock.Lock.EmptyHolder:
		return []Finding{{Level: Problem, Text: text, Next: s.command("lock release")}}
	case v.Verdict == lock.Free:
		return []Finding{{Level: Fine, Text: text}}
	}
	text += fmt.Sprintf("; held by %s for %s since %s, ID %s", table.OrDash(info.Who), table.OrDash(info.Operation), table.OrDash(table.Stamp(info.Created)), v.Lock.ID())
	switch v.Verdict {
	case lock.Alive:
		return []Finding{{Level: Fine, Text: text, Next: fmt.Sprintf("%s logs -f -n %s %s", s.Kubectl, s.Object.Namespace, info.Host())}}
	case lock.Stale:
		if s.hasIncident() {
			return []Finding{{Level: Fine, Text: text + "; the next Job releases it"}}
		}
		if info.Operation == naming.OperationProxy {
			return []Finding{{Level: Note, Text: text + "; the next Job releases it, and the lock in the root's own backend"}}
		}
		return []Finding{{Level: Note, Text: text + "; the next Job releases it", Next: s.command("lock release")}}
	}
	release := s.command("lock release", "--foreign --id", shell.Quote(v.Lock.ID()))
	return []Finding{Finding{Level: Problem, Text: text}.with(do("make sure that the holder is dead, then:", release))}
}

func (s Observed) ofLeases() []Finding {
	var all []Finding
	for _, l := range s.Leases {
		f := Finding{Level: Fine, Text: fmt.Sprintf("%s lease of %s: %s", l.Kind, l.Owner, l.Why)}
		if l.Status == lease.Live && l.Job != "" {
			f.Text += "; job " + l.Job
			if l.Owner != s.Name {
				f.Text += "; " + s.Name + " waits for it"
			}
			f.Next = fmt.Sprintf("%s get job,pod -n %s -l batch.kubernetes.io/job-name=%s", s.Kubectl, s.Object.Namespace, l.Job)
		}
		all = append(all, f)
	}
	if len(all) == 0 {
		all = append(all, Finding{Level: Fine, Text: "none: " + s.NoLease})
	}
	return all
}

func (s Observed) ofCopies() []Finding {
	var all []Finding
	complete, without := 0, "no backup"
	for _, c := range s.Copies {
		switch {
		case c.Origin == backup.Rescue:
			all = append(all, s.ofRescue(c))
		case c.Complete():
			complete++
		default:
			without = "no complete backup"
		}
	}
	f := Finding{Level: Fine, Text: fmt.Sprintf("%d complete %s", complete, plural.Of("backup", complete))}
	if complete == 0 && s.State.Summary != nil && !s.hasIncident() {
		f = Finding{Level: Note, Text: without, Next: s.command("state backup")}
	}
	return append(all, f)
}

// ofRescue returns the finding for a rescue set, which is a state that a run could not save. It says whether the stored
// state lacks changes that the set has, and what to do.
func (s Observed) ofRescue(c backup.Set) Finding {
	in := s.State.Summary
	switch text := fmt.Sprintf("rescue set %s has serial %d", c.Name, c.Serial); {
	case s.gone():
		return Finding{Level: Note, Text: text + ", but the state is gone: if none of its resources exist any more, delete the set", Next: s.explain(c.Name)}
	case !c.Complete():
		return Finding{Level: Problem, Text: text + ", but is incomplete", Next: s.command("state rescue")}
	case s.pushedNext(c) && c.Size <= state.ChunkSize && s.hasIncident():
		return Finding{Level: Fine, Text: text + ": the next Job pushes it"}
	case s.pushedNext(c) && c.Size <= state.ChunkSize:
		return Finding{Level: Note, Text: text + ": the next Job pushes it", Next: s.compare(c.Name)}
	case errors.Is(s.State.Err, state.TooLarge):
		return Finding{Level: Note, Text: text + ", and the state is too large to be compared with it", Next: s.explain(c.Name)}
	case in == nil:
		return Finding{Level: Problem, Text: text + ", and there is no readable state"}.with(s.restore(c)...)
	case s.isOvertaken(c.Name):
		return Finding{Level: Problem, Text: text + ", but " + advice.Overtaken + ": import what the state lacks, and delete the set", Next: s.compare(c.Name)}
	case in.Lineage != c.Lineage:
		return Finding{Level: Note, Text: text + ", but another lineage than the state", Next: s.compare(c.Name)}
	case in.Serial >= c.Serial:
		return Finding{Level: Note, Text: fmt.Sprintf("%s, the state has %d: if the state contains its changes, delete the set", text, in.Serial), Next: s.compare(c.Name)}
	case s.tooLarge():
		return Finding{Level: Problem, Text: fmt.Sprintf("%s, the state has only %d: it lacks the changes of a run, and the newer state is too large for a Secret: "+
			"make it smaller or store it elsewhere before running anything else", text, in.Serial), Next: s.pull(c.Name) + " > state.json"}
	default:
		text = fmt.Sprintf("%s, the state has only %d: it lacks the changes of a run; restore the set before running anything else, unless another run has applied meanwhile", text, in.Serial)
		return Finding{Level: Problem, Text: text}.with(s.compareAndRestore(c)...)
	}
}
