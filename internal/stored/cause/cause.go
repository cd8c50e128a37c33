// Package cause is the stored format of why a run has stopped for a person to act. It makes no requests.
//
// The runner writes a [Stop] into its result, and a launcher copies it into the history. A Stop has facts about
// objects, but no commands and no attribute values. Package next turns it into advice when somebody asks.
package cause

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Stop lists the objects because of which a run has stopped. A run that has failed for any other reason has no Stop.
type Stop struct {
	Objects []Object `json:"objects"`
	// More counts the further objects that were left out to keep the result small.
	More int `json:"more,omitempty"`
	// NeedsPlan is true if repeating the command will not work even once the objects are dealt with, so that a new plan
	// is needed.
	NeedsPlan bool `json:"needsPlan,omitempty"`
	// ByName is true if a run with --adopt-by-name would settle the questions about all of the objects.
	ByName bool `json:"byName,omitempty"`
	// ListFailed is true if the provider could not list Kubernetes objects, so that more rights may end the questions.
	ListFailed bool `json:"listFailed,omitempty"`
}

// Kind is what is wrong with an object. A reader ignores a [Stop] with a kind that it does not know.
type Kind string

// The kinds of problem with which an object can stop a run.
const (
	Question   Kind = "question"    // a create may have left an object, and only a person can tell
	LostSecret Kind = "lost-secret" // an import of the object would lose the secret in its Attribute
	// The object is partly created and in the state, and the runner may neither keep nor replace it.
	HalfMade    Kind = "half-made"
	HelmPending Kind = "helm-pending" // Helm refuses to upgrade the Release
	Busy        Kind = "busy"         // the cloud was still changing the object when the wait for it ended
	Deleting    Kind = "deleting"     // the object's delete was started, but it still exists
	Stuck       Kind = "stuck"        // the object's rollout has failed or timed out
	RanOnce     Kind = "ran-once"     // like Stuck, for an object that the next apply would run again, such as a Job
	Unconfirmed Kind = "unconfirmed"  // the object's change was interrupted, and nothing shows that it has succeeded
	Unsent      Kind = "unsent"       // the state has a value for Attribute that the object may never have received
	// the object's Attribute keeps an old secret, while Source generates a new one
	StaleSecret Kind = "stale-secret"
	Action      Kind = "action" // a Terraform action was not seen to succeed, and no plan invokes it again
	// the object has a generated secret of an earlier run, which the objects that share it would not get
	HalfSent Kind = "half-sent"
)

var kinds = []Kind{Question, LostSecret, HalfMade, HelmPending, Busy, Deleting, Stuck, RanOnce, Unconfirmed, Unsent, StaleSecret, Action, HalfSent}

// Object is a resource instance or a Terraform action that has stopped a run.
type Object struct {
	Kind    Kind   `json:"kind"`
	Address string `json:"address"`
	// Attribute is the name of the attribute that holds a secret, for the kinds that are about one. Source is the
	// address of the resource that generates the secret.
	Attribute string `json:"attribute,omitempty"`
	Source    string `json:"source,omitempty"`
	// Candidates has the import IDs of existing objects that the interrupted create may have made.
	Candidates []string `json:"candidates,omitempty"`
	// Listed is true if there is a single candidate that fits, and only the proof is missing that the killed run
	// created it. All objects with Listed are shown in one list, so that a person can accept them together. Made is the
	// candidate's creation time, if known.
	Listed bool      `json:"listed,omitempty"`
	Made   time.Time `json:"made,omitzero"`
	// Doubt gives any further reasons against importing the candidate, as text for people.
	Doubt string `json:"doubt,omitempty"`
	// Answered is the [Mark] of the import ID that a person had given before the run.
	Answered string `json:"answered,omitempty"`
	// NoImport is true if the provider has said that it cannot import the type.
	NoImport bool `json:"noImport,omitempty"`
	// Undeclared is true if the run's root module lacks the address, so that nothing can be imported there.
	Undeclared bool `json:"undeclared,omitempty"`
	// Tainted is true if a [HalfMade] object is tainted, so that a person can keep it with untaint.
	Tainted bool    `json:"tainted,omitempty"`
	Release Release `json:"release,omitzero"`
}

// Release is a Helm release.
type Release struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
	// Pending is the revision that locks the release, and Deployed the last good one. Each is 0 if it is not known.
	Pending  int `json:"pending,omitempty"`
	Deployed int `json:"deployed,omitempty"`
	// Hook is true if the pending revision has a hook that runs with an upgrade.
	Hook bool `json:"hook,omitempty"`
	// Superseded is true if this run plans other values for the release than the interrupted upgrade had. The values of
	// that upgrade, which has left the pending revision, are taken from its approved plan.
	Superseded bool `json:"superseded,omitempty"`
}

// Mark returns a short digest of an import ID, which shows whether a person has given another ID since. It is too short
// to give away an ID that is a secret.
func Mark(importID string) string {
	if importID == "" {
		return ""
	}
	return fmt.Sprintf("%.2x", sha256.Sum256([]byte(importID)))
}

// maxSize is the share of a termination message that a Stop may take, in bytes.
const maxSize = 1024

// Encode returns s as JSON, with as many objects as fit into maxSize bytes. It returns nil if s has no objects, or if
// not even the first one fits.
func (s Stop) Encode() json.RawMessage {
	const mostThatFit = 32
	for n := min(len(s.Objects), mostThatFit); n > 0; n-- {
		shortened := s
		shortened.Objects, shortened.More = s.Objects[:n], s.More+len(s.Objects)-n
		text, _ := json.Marshal(shortened) // cannot fail for these types
		if len(text) <= maxSize {
			return text
		}
	}
	return nil
}

// Decode is the inverse of [Stop.Encode]. It returns nil unless it understands all of the text, because advice that is
// based on only some of the objects would be wrong.
func Decode(text json.RawMessage) *Stop {
	var s Stop
	if len(text) > maxSize || json.Unmarshal(text, &s) != nil || !s.IsUnderstood() {
		return nil
	}
	return &s
}

// IsUnderstood reports whether s has objects, this version knows all their kinds, and no release name starts with a
// dash. It is false for a nil Stop.
func (s *Stop) IsUnderstood() bool {
	isStrange := func(o Object) bool {
		// A module's code can forge a result, and a person pastes this name into a command, where it must not act as a
		// flag.
		wouldBeFlag := strings.HasPrefix(o.Release.Name, "-")
		return wouldBeFlag || !slices.Contains(kinds, o.Kind)
	}
	return s != nil && len(s.Objects) > 0 && !slices.ContainsFunc(s.Objects, isStrange)
}
