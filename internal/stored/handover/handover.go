// Package handover is the stored format of what a launcher must know before it repeats the run of a lost pod.
// It makes no requests.
//
// A result is lost with its node. So the runner writes these facts ahead, into a Secret of its Job, and removes
// that Secret if the run ends undisturbed.
package handover

import "cmp"

// DataKey is the key of the JSON in the Secret. A format that today's reader would misunderstand needs another key.
const DataKey = "handover.json"

// SecretName returns the name of the Secret with a Job's [Facts].
func SecretName(job string) string { return job + "-handover" }

// Facts describe one run.
type Facts struct {
	// Commit is set for a root from git.
	Commit string `json:"commit,omitempty"`
	// Providers has the installed versions by source, once init has ended.
	Providers map[string]string `json:"providers,omitempty"`
	// SaveFailed is true if nothing but a transient error in saving the state has ended the run, and the backend
	// has the last state after all.
	SaveFailed bool `json:"saveFailed,omitempty"`
	Hazards
}

// Hazards names the resources that a person has to look at before the run is repeated. The texts are for people.
type Hazards struct {
	// Provisioners names the resources whose provisioners may have been cut off.
	Provisioners string `json:"provisioners,omitempty"`
	// WriteOnly names the resources that share a generated secret, which only some of them may have got.
	WriteOnly string `json:"writeOnly,omitempty"`
	// Actions names the Terraform actions that may have been cut off. Set it with [Hazards.WithActions].
	Actions string `json:"actions,omitempty"`
}

// WithActions sets Actions. An older launcher does not know that field, so Provisioners has to stop it.
func (h Hazards) WithActions(actions string) Hazards {
	h.Actions = actions
	h.Provisioners = cmp.Or(h.Provisioners, actions)
	return h
}

// HasProvisioners reports whether Provisioners does more than stand in for Actions.
func (h Hazards) HasProvisioners() bool { return h.Provisioners != "" && h.Provisioners != h.Actions }
