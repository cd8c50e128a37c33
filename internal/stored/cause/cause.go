// Package cause is the stored format of why a run has stopped. It makes no requests.
//
// The runner writes a [Stop] into its result, and a launcher copies that into the history. It has facts about
// objects, and neither commands nor values: package next turns it into advice when somebody asks.
package cause

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Stop says which objects have stopped a run. A run that has stopped for any other reason has none.
type Stop struct {
	Objects []Object `json:"objects"`
	// More counts the objects that did not fit.
	More int `json:"more,omitempty"`
	// NeedsPlan is true if the same command will not go on, even once the objects are dealt with.
	NeedsPlan bool `json:"needsPlan,omitempty"`
	// ByName is true if --adopt-by-name would end every question.
	ByName bool `json:"byName,omitempty"`
}

// Kind is what is wrong with an object. A reader ignores a [Stop] with a kind that it does not know.
type Kind string

// The kinds.
const (
	Question    Kind = "question"     // a create may have left an object, and only a person can tell
	LostSecret  Kind = "lost-secret"  // an import of the object would lose its Attribute
	HalfMade    Kind = "half-made"    // the state has the object, and the runner may neither keep nor replace it
	HelmPending Kind = "helm-pending" // Helm refuses to upgrade the Release
	Busy        Kind = "busy"         // the cloud was still working on it when the wait ended
	Deleting    Kind = "deleting"     // its delete was started, and it still exists
	Stuck       Kind = "stuck"        // its rollout has failed or timed out
	RanOnce     Kind = "ran-once"     // as Stuck, for an object that the next apply would run again
	Unconfirmed Kind = "unconfirmed"  // its change was cut off, and nothing shows that this has succeeded
	Unsent      Kind = "unsent"       // the state has a value for its Attribute that may never have been sent
	StaleSecret Kind = "stale-secret" // its Attribute keeps a secret that Source makes anew
	Action      Kind = "action"       // it is a Terraform action that was not seen to succeed, and that no plan invokes again
)

var kinds = []Kind{Question, LostSecret, HalfMade, HelmPending, Busy, Deleting, Stuck, RanOnce, Unconfirmed, Unsent, StaleSecret, Action}

// Object is one resource instance, or an action.
type Object struct {
	Kind    Kind   `json:"kind"`
	Address string `json:"address"`
	// Attribute is the name of a secret, and Source the address of the resource that makes it.
	Attribute string `json:"attribute,omitempty"`
	Source    string `json:"source,omitempty"`
	// Candidates has the import IDs of the objects that may be the one.
	Candidates []string `json:"candidates,omitempty"`
	// Listed is true if its one candidate lacks only a proof. Made is when that was made, if it says so.
	Listed bool      `json:"listed,omitempty"`
	Made   time.Time `json:"made,omitzero"`
	// Doubt says what else speaks against an import.
	Doubt string `json:"doubt,omitempty"`
	// Answered is the [Mark] of the import ID that a person had given before the run.
	Answered string `json:"answered,omitempty"`
	// NoImport is true if the provider has said that it cannot import the type.
	NoImport bool `json:"noImport,omitempty"`
	// Tainted is true if an untaint keeps a half-made object.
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
	// Superseded is true if the run's plan has other values for the release than the approved plan of the pending revision.
	Superseded bool `json:"superseded,omitempty"`
}

// Mark tells one import ID from the next. It is too short to give away an ID that is a secret.
func Mark(importID string) string {
	if importID == "" {
		return ""
	}
	return fmt.Sprintf("%.2x", sha256.Sum256([]byte(importID)))
}

// maxSize is the share of a termination message that a Stop may take, in bytes.
const maxSize = 1024

// Encode returns the JSON with as many objects as fit, or nil if it would have none.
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

// Decode is the inverse of [Stop.Encode]. It returns nil unless it understands all of the text, because advice for
// a part of the cause would be wrong.
func Decode(text json.RawMessage) *Stop {
	var s Stop
	if len(text) > maxSize || json.Unmarshal(text, &s) != nil || !s.IsUnderstood() {
		return nil
	}
	return &s
}

// IsUnderstood reports whether there are objects, and this version knows their kinds. s may be nil.
func (s *Stop) IsUnderstood() bool {
	isStrange := func(o Object) bool {
		wouldBeFlag := strings.HasPrefix(o.Release.Name, "-") // a module's code can write a result, and a person pastes the name
		return wouldBeFlag || !slices.Contains(kinds, o.Kind)
	}
	return s != nil && len(s.Objects) > 0 && !slices.ContainsFunc(s.Objects, isStrange)
}
