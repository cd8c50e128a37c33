// Package original tells a launcher's Job and its pod from copies of them, such as those that the restore of a
// cluster makes. Kubernetes starts a copy like any new object, although its work is done, or was approved for a
// state that has moved on.
//
// A copy has everything of its original but the UID. So the UIDs are recorded in annotations, which are copied
// along: on the Job for launchers, and on its config Secret for the runner, which may not read Jobs. Without a
// record nothing is a copy. The package makes no requests.
package original

import (
	"encoding/json"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/jobmark"
)

// Job holds the UID and the times of an original Job, which a copy of the Job does not keep. It is stored in the
// annotation [jobmark.Original].
type Job struct {
	// UID is empty if the original was created by an earlier release, which recorded none, and the history does not
	// have it either.
	UID     types.UID `json:"uid,omitempty"`
	Created time.Time `json:"created"`
	// Finished is zero until the outcome is recorded.
	Finished time.Time `json:"finished,omitzero"`
}

// Encode returns the value of the annotation.
func (j Job) Encode() string {
	j.Created = j.Created.UTC()
	j.Finished = j.Finished.UTC()
	text, _ := json.Marshal(j) // cannot fail for these types
	return string(text)
}

// OfJob reports whether a Job is a copy, and if so returns what is known of its original. The caller passes true for
// ended if the Job has the condition Complete or Failed. A time that was not recorded is replaced by the copy's
// creation time.
func OfJob(job metav1.ObjectMeta, ended bool) (of Job, isCopy bool) {
	err := json.Unmarshal([]byte(job.Annotations[jobmark.Original]), &of)
	if err == nil {
		isCopy = of.UID != job.UID
	} else { // earlier releases kept no record, but set an outcome only on a Job that had ended
		of = Job{}
		isCopy = job.Annotations[jobmark.Outcome] != "" && !ended && job.Annotations[jobmark.RunnerEnded] == ""
	}
	if !isCopy {
		return Job{}, false
	}
	if of.Created.IsZero() {
		of.Created = job.CreationTimestamp.Time
	}
	if of.Finished.IsZero() {
		of.Finished = job.CreationTimestamp.Time
	}
	return of, true
}
