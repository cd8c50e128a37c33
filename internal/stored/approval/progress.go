package approval

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// Progress says how far the changes of a plan have got.
type Progress struct {
	// Resources has the resource instances that a run has begun to change, by address.
	Resources map[string]Steps `json:"resources,omitempty"`
	// Exact is true if the last run has seen its runtime end and save the state. Otherwise a change may be
	// further than Resources says, and the state may lack a change that has ended.
	Exact bool `json:"exact,omitempty"`
	// Made has digests of the identities that interrupted runs have seen their own creates get.
	Made []string `json:"made,omitempty"`
}

// NoteMade notes that the apply has made an object of this type with one of these identities.
func (p *Progress) NoteMade(kind string, identities ...string) {
	for _, identity := range identities {
		if identity != "" && !p.HasMade(kind, identity) {
			p.Made = append(slices.Clip(p.Made), madeDigest(kind, identity))
		}
	}
}

// HasMade reports whether [Progress.NoteMade] has noted an identity.
func (p *Progress) HasMade(kind, identity string) bool {
	return slices.Contains(p.Made, madeDigest(kind, identity))
}

// madeDigest has no key, because a run that only recovers has none.
func madeDigest(kind, identity string) string {
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(kind+" "+identity)))
}

// Steps says what has happened to one resource instance. A replacement is a delete and a create.
type Steps struct {
	Create Stage `json:"create,omitempty"`
	Update Stage `json:"update,omitempty"`
	Delete Stage `json:"delete,omitempty"`
	// UpdateBegan is when the last update started, in Unix seconds. It is 0 if an older runner has started it.
	UpdateBegan int64 `json:"updateBegan,omitempty"`
	// Revision is the revision that a Helm release had in the plan of that update.
	Revision int `json:"revision,omitempty"`
	// Provisioned is true if the create has reached a provisioner, and Deprovisioned if the delete has.
	Provisioned   bool `json:"provisioned,omitempty"`
	Deprovisioned bool `json:"deprovisioned,omitempty"`
	// Recovered is true if the state lacked the object of the create, so that only a recovery can have added it.
	Recovered bool `json:"recovered,omitempty"`
	// Named is true if a person has told the recovery which object to import.
	Named bool `json:"named,omitempty"`
}

// Stage is how far one step has got.
type Stage string

// The stages.
const (
	Waiting Stage = ""        // it was not seen to begin
	Begun   Stage = "begun"   // it was not seen to end
	Stopped Stage = "stopped" // a request to stop the run has cancelled it
	Failed  Stage = "failed"  // it has failed by itself
	Ended   Stage = "ended"   // it has succeeded
)

// WasCutOff reports whether a kill or a stop has ended a step that was seen to begin.
func (s Stage) WasCutOff() bool { return s == Begun || s == Stopped }
