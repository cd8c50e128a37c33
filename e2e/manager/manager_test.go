//go:build integration || matrix

package manager

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/test/captftest"
)

// noChanges is the hash that a manager applies without an approval.
var noChanges = fmt.Sprintf("p2:%x", sha256.Sum256(nil))

// setup is one installation of CAPTF.
type setup struct {
	newer  bool // it has TerraformPlan objects
	manual bool // the policy; otherwise Automatic
	silent bool // it has --runner-events=false
}

func (s setup) String() string {
	pick := func(is bool, yes, no string) string { return map[bool]string{true: yes, false: no}[is] }
	return pick(s.newer, "newer", "older") + pick(s.manual, "-manual", "-automatic") + pick(s.silent, "-silent", "")
}

var (
	manualSetups = []setup{{manual: true}, {manual: true, silent: true}, {newer: true, manual: true}, {newer: true, manual: true, silent: true}}
	setups       = append([]setup{{}, {newer: true}}, manualSetups...)
)

// wait is what an object waits for.
type wait string

const (
	nothing        wait = ""
	approvalOfPlan wait = "the approval of a plan"
	annotation     wait = "the annotation that allows deletes"
	confirmation   wait = "the confirmation that there are no resources"
	answer         wait = "an answer" // the manager does not know of it, and retries
)

// job is what the manager asks of the runner.
type job struct {
	op           string
	expectPlan   string
	allowDeletes string
}

// manager has CAPTF's rules for the applies of one object.
type manager struct {
	setup
	inputs, applied string // the hashes of the inputs that are wanted, and of those that were last applied
	expectPlan      string // the hash that the next apply gets
	allowDeletes    string
	waits           wait
	last            captftest.Result
}

func (m *manager) setInputs(hash string) {
	m.inputs, m.expectPlan, m.waits = hash, "", nothing
}

// next returns false if no Job follows.
func (m *manager) next(hasState bool) (job, bool) {
	switch {
	case m.waits != nothing || m.applied == m.inputs:
		return job{}, false
	case m.manual && hasState && m.expectPlan == "":
		return job{op: "plan"}, true
	}
	return job{op: "apply", expectPlan: m.expectPlan, allowDeletes: m.allowDeletes}, true
}

// book takes in the end of a Job. It returns an error if the object's status cannot be written.
func (m *manager) book(j job, succeeded bool, message string, hasState bool) error {
	r, err := captftest.Parse([]byte(message))
	if errors.Is(err, captftest.ErrInvalid) {
		return err
	}
	m.last = r
	switch crashed := err != nil; {
	case succeeded && j.op == "plan":
		m.offer(r.Plan.Hash)
	case succeeded && j.op == "apply":
		m.applied, m.expectPlan = m.inputs, ""
	case crashed && m.newer && !hasState:
		m.waits = confirmation
	case crashed || r.Error == nil:
	case r.Error.Kind == "blocked" && !m.newer:
		m.waits = annotation
	case r.Error.Kind == "blocked":
		m.offer(r.Plan.Hash)
	case r.Error.Kind == "plan-changed" && m.newer && (!m.manual || r.Plan.Hash == ""):
		m.expectPlan = ""
	case r.Error.Kind == "plan-changed":
		m.offer(r.Plan.Hash)
	}
	return nil
}

// offer takes in a plan. If its hash is of no use, the same Job follows.
func (m *manager) offer(hash string) {
	switch {
	case hash == "" || (!m.newer && !strings.HasPrefix(hash, "p2:")):
	case hash == noChanges:
		m.expectPlan = hash
	default:
		m.waits = approvalOfPlan
	}
}

// agree is the step of the person for whom the object waits.
func (m *manager) agree() {
	switch m.waits {
	case approvalOfPlan:
		m.expectPlan = m.last.Plan.Hash
	case annotation:
		m.allowDeletes = m.inputs
	}
	m.waits = nothing
}

// counts returns what a person reads of the last plan or drift check, as add, change and destroy.
func (m *manager) counts() captftest.OlderCounts {
	p, d := m.last.Plan, m.last.Drift
	switch isDrift := m.last.Op == "drift"; {
	case !m.newer && isDrift:
		return d.OlderCounts
	case !m.newer:
		return p.OlderCounts
	case isDrift:
		return captftest.OlderCounts{Add: d.Create + d.Replace, Change: d.Update, Destroy: d.Delete + d.Replace}
	}
	return captftest.OlderCounts{Add: p.Create + p.Replace, Change: p.Update, Destroy: p.Delete + p.Replace}
}

// shown returns what a person reads of the last Job. An object that awaits the approval of a changed plan shows no text.
func (m *manager) shown() string {
	var text string
	if e := m.last.Error; e != nil && e.Kind != "plan-changed" {
		text = e.Tail
	}
	if m.waits == approvalOfPlan {
		text += "\n" + strings.Join(m.last.Plan.Resources, "\n")
	}
	return text
}
