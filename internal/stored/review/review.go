// Package review defines what a run keeps of a plan for the person who has to approve it, and prints
// that. Unlike a result, a review contains values, though no sensitive ones.
//
// A controller does not need this package. It is for command lines such as captf.
package review

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/result"
)

// MaxDiff is the size in bytes at which the diff in the Secret of a review is cut.
const MaxDiff = 512 << 10

// CutNotice ends a diff that was cut.
const CutNotice = "(The diff is cut here, at 512 KiB. The counts and the hash cover the whole plan.)"

// Review describes one plan.
type Review struct {
	Time    time.Time `json:"time"`
	Hash    string    `json:"hash"`  // empty if the run had no key
	KeyID   string    `json:"keyID"` // identifies the key of the hash and the digests
	Summary string    `json:"summary"`
	// Drift is true if the review is of a drift check and not of a plan. It has no hash then.
	Drift bool `json:"drift,omitempty"`
	// Commit is the commit of the root module, if that comes from git.
	Commit string `json:"commit,omitempty"`
	// AwaitedUntil is the time until which the run waits for a person to approve the plan. It is zero if the run does
	// not wait.
	AwaitedUntil time.Time `json:"awaitedUntil,omitzero"`
	// Changes is nil if there were too many to store.
	Changes []Change `json:"changes"`
	// ChangeCount is the number of changes if Changes is nil because there were too many.
	ChangeCount int `json:"changeCount,omitempty"`
	// Inputs has a digest of each file, variable and other value that the hash covers beside the changes. It is
	// nil if there were too many to store, or if the hash covers none.
	Inputs map[string]string `json:"inputs,omitempty"`
	// Arguments has a digest of each data source and of each changed argument, if the root has a data source.
	Arguments map[string]string `json:"arguments,omitempty"`
	// Diff is the plan as the runtime prints it. [WithLosses] puts a list of the deleted and replaced resources before
	// it.
	Diff string `json:"diff,omitempty"`
	// WholeDiff is the digest of a diff that is longer than [MaxDiff], if further Secrets of the Job have all of it.
	WholeDiff string `json:"wholeDiff,omitempty"`
}

// Change is one change in a plan.
type Change struct {
	Address string `json:"address"`
	Action  string `json:"action"`
	// Digest is a digest of the change's values, keyed like the plan hash.
	Digest string `json:"digest,omitempty"`
}

// The keys of a review's Secret.
const (
	planKey = "plan.json"
	diffKey = "diff"
)

// maxData is how many bytes the values of planKey and diffKey may have together.
const maxData = 1000 << 10

// Data returns the review as the data of a Secret.
func (r Review) Data() map[string][]byte {
	diff := []byte(Cut(r.Diff, false))
	r.Diff = ""
	plan, _ := json.Marshal(r) // cannot fail for these types
	if len(plan)+len(diff) > maxData {
		r.Arguments = nil
		plan, _ = json.Marshal(r)
	}
	if len(plan)+len(diff) > maxData {
		r.ChangeCount = len(r.Changes)
		r.Changes, r.Inputs = nil, nil
		plan, _ = json.Marshal(r)
	}
	return map[string][]byte{planKey: plan, diffKey: diff}
}

// FromData is the inverse of [Review.Data].
func FromData(data map[string][]byte) (r Review, err error) {
	if err := json.Unmarshal(data[planKey], &r); err != nil {
		return Review{}, fmt.Errorf("%s: %w", planKey, err)
	}
	r.Diff = string(data[diffKey])
	return r, nil
}

// Cut shortens a diff to the whole lines that fit into [MaxDiff], and appends [CutNotice] if it has removed anything.
// If onlyStart is true, the diff is already incomplete, and gets the notice in any case.
func Cut(diff string, onlyStart bool) string {
	if len(diff) <= MaxDiff && !onlyStart {
		return diff
	}
	return diff[:strings.LastIndexByte(diff[:min(len(diff), MaxDiff)], '\n')+1] + "\n" + CutNotice
}

const lossesTitle = "This plan deletes or replaces:\n"

// WithLosses puts the resources that a plan deletes or replaces before its diff. The runtime orders a
// diff by address, so they may be anywhere in it, or past the cut.
func WithLosses(diff string, changes []Change) string {
	var list strings.Builder
	for _, c := range changes {
		if result.Destroys(c.Action) && !strings.HasPrefix(c.Address, "output.") {
			fmt.Fprintf(&list, "  - %s (%s)\n", c.Address, c.Action)
		}
	}
	if list.Len() == 0 {
		return diff
	}
	return Cut(lossesTitle+list.String()+"\n"+diff, false)
}

// Differences says, by address, how a plan differs from the approved one. Both must have the same key.
func Differences(approved, now []Change) (all []string) {
	before, after := byAddress(approved), byAddress(now)
	for address, c := range after {
		switch was, ok := before[address]; {
		case !ok:
			all = append(all, address+": "+c.Action+" was not approved")
		case was.Action != c.Action:
			all = append(all, address+": "+c.Action+" instead of "+was.Action)
		case was.Digest != c.Digest:
			all = append(all, address+": "+c.Action+" with other values")
		}
	}
	for address, c := range before {
		if _, ok := after[address]; !ok {
			all = append(all, address+": "+c.Action+" is no longer planned")
		}
	}
	slices.Sort(all)
	return all
}

func byAddress(changes []Change) map[string]Change {
	all := map[string]Change{}
	for _, c := range changes {
		all[c.Address] = c
	}
	return all
}
