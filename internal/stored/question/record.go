package question

import (
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
)

// Annotation is on the first Secret of a state, and holds its [Record]. Programs that do not know it leave it alone.
const Annotation = "captf.io/questions"

// Record gives each question an ID. The IDs are random, and an answer uses its ID up. So no answer fits a later
// question, even if that looks the same, or if the record is lost.
type Record struct {
	// IDs has them by [Question.Key].
	IDs map[string]string `json:"ids,omitempty"`
	// Findings has, by key, what was known when the question got its ID. Anything new gives it another ID, because whoever
	// has answered has not seen that.
	Findings map[string][]string `json:"findings,omitempty"`
	// Masked has, by key, the address as a run has masked it. It outlasts the result of that run.
	Masked map[string]string `json:"masked,omitempty"`
	// Unsettled is true if anything is on record that is a question, or may become one.
	Unsettled bool `json:"unsettled,omitempty"`
	// Job is the UID of the last Job that could have asked.
	Job string `json:"job,omitempty"`
	// Answered is true if a question has been answered since that Job.
	Answered bool `json:"answered,omitempty"`
}

// Decode returns the zero value for a text that it cannot read, so that the questions get new IDs.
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

// Next returns the record for these facts, after the Job with this UID. repeats is true if that Job has stopped just as the
// one before it. What only seems to be an answer then ends no further backoff.
func (r Record) Next(f Facts, job string, repeats bool) Record {
	keys := map[string]bool{}
	for _, q := range f.All() {
		keys[q.Key] = true
	}
	next := Record{IDs: map[string]string{}, Findings: map[string][]string{}, Masked: map[string]string{}, Unsettled: len(keys) > 0, Job: job}
	if r.Job == job {
		next.Answered = r.Answered
	} else {
		next.Answered = !repeats && f.stopHasAnswer() // a person was quicker than the controller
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
		case r.Job == job || f.stops(): // any other Job may have settled it by itself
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
