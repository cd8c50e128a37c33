package launch

import (
	"fmt"
	"maps"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// markPrefix starts the names of the labels and annotations below.
const markPrefix = "captf.io/"

// Labels of Jobs, their pods and their config Secrets, in addition to the labels of the owner.
const (
	LabelOp     = "captf.io/op"        // the operation
	LabelConfig = "captf.io/config-of" // on a config Secret: name of its Job
)

// Annotations of a Job. Except for the last two they are written when the Job is created, and never
// change.
const (
	AnnotationInputsHash  = "captf.io/inputs-hash"
	AnnotationTick        = "captf.io/tick"
	AnnotationApproval    = "captf.io/approval"
	AnnotationForceUnlock = "captf.io/force-unlock" // ID of the stale lock that the Job has to release
	// AnnotationScope is [Desired.Scope] as JSON.
	AnnotationScope = "captf.io/scope"
	// AnnotationLockVersion is the resource version of the lock Lease when the Job was created, or
	// "none". If it is unchanged afterwards, the Job changed nothing.
	AnnotationLockVersion = "captf.io/state-lock-version"
	// AnnotationStateVersion is the chunks.Set.Version of the state when the Job was created. It is
	// missing if there was no state.
	AnnotationStateVersion = "captf.io/state-version"
	// AnnotationBaseHash is [Order.BaseHash].
	AnnotationBaseHash = "captf.io/base-inputs-hash"
	// AnnotationOwnerName is the name of the object if it is too long for a label.
	AnnotationOwnerName = "captf.io/owner-name"
	// AnnotationOutcome is the [Outcome] as JSON, written when the Job has finished.
	AnnotationOutcome = "captf.io/outcome"
	// AnnotationBooked is "true" once everything that follows from the outcome is done.
	AnnotationBooked = "captf.io/booked"
)

// AnnotationWritten is the time at which a config Secret was written.
const AnnotationWritten = "captf.io/written-at"

// labels returns the labels of everything that belongs to the object's Jobs. Unlike the state, Jobs
// do not move with the object.
func labels(o naming.Object) (map[string]string, error) {
	all, err := naming.Labels(o)
	if err != nil {
		return nil, err
	}
	delete(all, naming.LabelMove)
	return all, nil
}

func with(base map[string]string, key, value string) map[string]string {
	m := maps.Clone(base)
	m[key] = value
	return m
}

// selector returns the selector for what belongs to the object's Jobs. It may also match another
// object whose long name has the same label; the names of the Jobs tell them apart.
func selector(o naming.Object, more string) (string, error) {
	all, err := labels(o)
	if err != nil {
		return "", err
	}
	return strings.TrimSuffix(fmt.Sprintf("%s=true,%s=%s,%s=%s,%s", naming.LabelManaged, naming.LabelOwnerKind, all[naming.LabelOwnerKind],
		naming.LabelOwnerName, all[naming.LabelOwnerName], more), ","), nil
}

// configName returns the name of the Secret with the rendered root of a Job.
func configName(job string) string { return job + "-config" }

// resultName returns the name of the ConfigMap in which the runner stores a result that is too
// large for the termination message.
func resultName(job string) string { return job + "-result" }

// changesName returns the name of the ConfigMap in which the runner lists everything that it is
// about to change.
func changesName(job string) string { return job + "-changes" }
