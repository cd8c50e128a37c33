package follow

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
)

// stopIfForbidden ends a Job whose events show that the namespace will never admit its pod. It sets the Job's deadline
// to 0, so the Job stays, and its outcome is recorded like any other. It also ends another launch's Job that this
// command is waiting for, such as a detached one, but never the Job of a controller.
func (f *follower) stopIfForbidden(ctx context.Context, run launch.Run, events []corev1.Event) {
	if len(run.Pods) > 0 || run.Owner.UID != "" {
		return
	}
	refusal := lastingRefusal(events, run.UID, f.started)
	if refusal == "" {
		return
	}
	jobs := f.request.Client.BatchV1().Jobs(f.id.Namespace)
	job, err := jobs.Get(ctx, run.Name, metav1.GetOptions{})
	if err != nil {
		return // the next pass reports it
	}
	gotPod := job.Status.Active+job.Status.Failed+job.Status.Succeeded > 0
	if gotPod || job.Annotations[jobmark.PodForbidden] != "" {
		return
	}
	why, _ := json.Marshal("the namespace does not admit the pod: " + remedyFor(refusal) + ": " + refusal) // cannot fail for a string
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q,"annotations":{%q:%s}},"spec":{"activeDeadlineSeconds":0}}`,
		job.ResourceVersion, jobmark.PodForbidden, why)
	_, err = jobs.Patch(ctx, run.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil && !Transient(err) {
		f.Screen.Once("job %s can get no pod, and could not be stopped: %v", run.Name, err)
	}
}

// quotaPatience is how long a quota has to keep refusing a pod before the Job is ended. A tenant's quota may be lowered
// only for a while, as Capsule does, or may have been raised since the last event.
const quotaPatience = time.Minute

// lastingRefusal returns the message of an event which shows that the Job will get no pod, however long it waits, or
// else "". A refusal by a quota counts only if the quota has kept refusing the pod for [quotaPatience]. Events from
// before this command's start time, the parameter started, do not count towards that.
func lastingRefusal(events []corev1.Event, job types.UID, started time.Time) string {
	var byQuota []corev1.Event
	for _, e := range events {
		switch {
		case e.Reason != "FailedCreate" || e.InvolvedObject.UID != job:
		case exceedsWholeQuota(e.Message):
			byQuota = append(byQuota, e)
		case remedyFor(e.Message) != "":
			return e.Message
		}
	}
	if len(byQuota) == 0 {
		return ""
	}
	oldest := slices.MinFunc(byQuota, func(a, b corev1.Event) int { return a.FirstTimestamp.Compare(b.FirstTimestamp.Time) })
	newest := slices.MaxFunc(byQuota, func(a, b corev1.Event) int { return a.LastTimestamp.Compare(b.LastTimestamp.Time) })
	repeated := min(newest.LastTimestamp.Sub(oldest.FirstTimestamp.Time), newest.LastTimestamp.Sub(started))
	if repeated < quotaPatience {
		return ""
	}
	return newest.Message
}

// These patterns match the messages with which the API server refuses a pod. Only the text gives the reason.
var (
	lacksResource = regexp.MustCompile(`failed quota: \S+ must specify `)
	outOfRange    = regexp.MustCompile(`(minimum|maximum) \S+ usage per |max limit to request ratio per |must be less than or equal to \S+ limit`)
	overQuota     = regexp.MustCompile(`exceeded quota: \S+ requested: (\S+), used: \S+ limited: (\S+)`)
)

// remedyFor says what to change about a pod that was refused with this message. It is empty if waiting may help.
func remedyFor(message string) string {
	const resources = "set the memory limit with --memory, the CPU request with --cpu, and other resources of the container runner with --job-patch"
	switch {
	case lacksResource.MatchString(message), outOfRange.MatchString(message):
		return resources
	case exceedsWholeQuota(message):
		return "raise the quota, or " + resources
	case strings.Contains(message, "unable to validate against any security context constraint"):
		return "let OpenShift choose the user with the --job-patch `spec: {template: {spec: {securityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}}}}`"
	case strings.Contains(message, "violates PodSecurity"):
		return "take what the policy names out of --job-patch"
	}
	return ""
}

// exceedsWholeQuota reports whether the pod would not fit even if nothing else used the quota.
func exceedsWholeQuota(message string) bool {
	match := overQuota.FindStringSubmatch(message)
	if match == nil {
		return false
	}
	requested := quantities(match[1])
	for name, limit := range quantities(match[2]) {
		if limit.Cmp(requested[name]) < 0 {
			return true
		}
	}
	return false
}

// quantities reads a list such as "limits.memory=1Gi,pods=1", without the items that it does not understand.
func quantities(list string) map[string]resource.Quantity {
	all := map[string]resource.Quantity{}
	for item := range strings.SplitSeq(list, ",") {
		name, text, _ := strings.Cut(item, "=")
		quantity, err := resource.ParseQuantity(text)
		if err == nil {
			all[name] = quantity
		}
	}
	return all
}
