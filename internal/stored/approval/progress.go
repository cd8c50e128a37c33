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
	// Exact is true if the last run has seen Terraform exit and save the state. Otherwise a change may be further along
	// than Resources says, and the state may lack a change that has finished.
	Exact bool `json:"exact,omitempty"`
	// Made has digests that identify the objects which interrupted runs of this apply are known to have created.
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

// HasMade reports whether the apply is known to have created the object of this type and identity. See
// [Progress.NoteMade].
func (p *Progress) HasMade(kind, identity string) bool {
	return slices.Contains(p.Made, madeDigest(kind, identity))
}

// madeDigest returns the entry of [Progress.Made] for an object. It is a plain hash and not keyed, because a run that
// only recovers does not get the key for plan hashes.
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
	// Revision is, for a Helm release, the revision that it had in the plan of the last update.
	Revision int `json:"revision,omitempty"`
	// Provisioned is true if a provisioner of the create has started, and Deprovisioned if a provisioner of the delete
	// has.
	Provisioned   bool `json:"provisioned,omitempty"`
	Deprovisioned bool `json:"deprovisioned,omitempty"`
	// Recovered is true if the state lacked the object of the create, so that only a recovery can have added it.
	Recovered bool `json:"recovered,omitempty"`
	// Named is true if a person has told the recovery which object to import.
	Named bool `json:"named,omitempty"`
}

// Stage says how far the create, update or delete of a resource instance has got.
type Stage string

// The stages of a step, which is the create, update or delete of one resource instance.
const (
	Waiting Stage = ""        // the step was not seen to begin
	Begun   Stage = "begun"   // the step has begun, and was not seen to end
	Stopped Stage = "stopped" // a request to stop the run has cancelled the step
	Failed  Stage = "failed"  // the step has failed with an error of its own
	Ended   Stage = "ended"   // the step has succeeded
)

// WasCutOff reports whether the step was interrupted after it had begun, by a kill or by a request to stop the run.
func (s Stage) WasCutOff() bool { return s == Begun || s == Stopped }
