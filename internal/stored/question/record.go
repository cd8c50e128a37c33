package question

import (
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
)

// Annotation is the annotation on a state's first Secret that holds the [Record] as JSON.
const Annotation = "captf.io/questions"

// Record gives each question an ID. The IDs are random, and an answer uses its ID up. So no answer fits a later
// question, even if that looks the same, or if the record is lost.
type Record struct {
	// IDs maps each [Question.Key] to the question's ID.
	IDs map[string]string `json:"ids,omitempty"`
	// Findings maps each [Question.Key] to digests of what was known when the question got its ID. A new finding gives
	// the question another ID, because whoever answers with the old ID has not seen that finding.
	Findings map[string][]string `json:"findings,omitempty"`
	// Masked maps a [Question.Key] to the address with its secret masked, as a run has shown it. It is kept here so
	// that the address stays masked once that run's result is gone.
	Masked map[string]string `json:"masked,omitempty"`
	// Unsettled is true if the journal or the approvals have anything that is a question, or may become one.
	Unsettled bool `json:"unsettled,omitempty"`
	// Job is the UID of the last Job that could have raised a question.
	Job string `json:"job,omitempty"`
	// Answered is true if a question has been answered since [Record.Job] ran.
	Answered bool `json:"answered,omitempty"`
}

// Decode parses the value of [Annotation]. It returns the zero Record for a text that it cannot read, so that the
// questions get new IDs.
func Decode(text string) Record {
	var r Record
	if json.Unmarshal([]byte(text), &r) != nil {
		return Record{}
	}
	return r
}

// Encode is the inverse of [Decode].
func (r Record) Encode() string {
	text, _ := json.Marshal(r) // cannot fail for these types
	return string(text)
}

// Next returns the record updated for these facts, with an ID for each open question. job is the UID of the last Job
// that could have raised a question.
//
// The caller passes true for repeats if that Job has stopped for the same cause as the Job before it. An answer that
// only the facts suggest then does not set Answered. Otherwise an apparent answer that does not help could end the
// controller's backoff again and again.
func (r Record) Next(f Facts, job string, repeats bool) Record {
	keys := map[string]bool{}
	for _, q := range f.All() {
		keys[q.Key] = true
	}
	next := Record{IDs: map[string]string{}, Findings: map[string][]string{}, Masked: map[string]string{}, Unsettled: len(keys) > 0, Job: job}
	if r.Job == job {
		next.Answered = r.Answered
	} else {
		// a person may have answered before the controller saw the Job's end
		next.Answered = !repeats && f.StopHasAnswer()
	}
	for key, name := range r.Masked {
		if keys[key] {
			next.Masked[key] = name
		}
	}
	for key, id := range r.IDs {
		switch {
		case keys[key]:
			next.IDs[key] = id
			next.Findings[key] = r.Findings[key]
		// The question is gone. That is an answer, unless a new Job has got past it and may have settled it by itself.
		case r.Job == job || f.stops():
			next.Answered = true
		}
	}
	for _, q := range f.Open() {
		if q.Name != q.Address {
			next.Masked[q.Key] = q.Name
		}
		hasNews := slices.ContainsFunc(q.findings, func(found string) bool { return !slices.Contains(r.Findings[q.Key], found) })
		if next.IDs[q.Key] == "" || hasNews {
			next.Findings[q.Key] = q.findings
			next.IDs[q.Key] = "q-" + strings.ToLower(rand.Text()[:10])
		}
	}
	return next
}

// Use notes that a question has got its answer. If it is still open afterwards, it gets another ID.
func (r *Record) Use(q Question) {
	delete(r.IDs, q.Key)
	r.Answered = true
}
