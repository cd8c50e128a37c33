package launch

import (
	"cmp"
	"encoding/json"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// AnnotationApplyNow is an annotation of the object. Each new value makes one apply due, under the usual [Review].
const AnnotationApplyNow = "captf.io/apply-now"

// A request is a value of [AnnotationApplyNow].
const (
	// annotationRequest is on the Job of an apply, and has the request that it carries out.
	annotationRequest = "captf.io/request"
	// annotationLastRequest is on the state's first Secret, and has the [success] of the last such apply.
	annotationLastRequest = "captf.io/last-request"
)

// requestMark comes before the request in a tick. It must stay, or a Job that an older launcher has started would no
// longer count as the desired one.
const requestMark = " requested:"

// requestTick returns the part of a tick that gives this request a Job of its own.
func (o observation) requestTick(request string) string {
	return o.History[naming.Apply].nextTick() + requestMark + request
}

// markRequest records on a new Job which request it carries out.
func (step nextStep) markRequest(job *batchv1.Job) {
	if step.request != "" && job.Labels[LabelOp] == string(naming.Apply) {
		job.Annotations[annotationRequest] = step.request
	}
}

// requestOf returns the request that a Job carries out, or "".
func requestOf(job *batchv1.Job) string {
	return cmp.Or(job.Annotations[annotationRequest], olderRequest(job.Annotations[AnnotationTick]))
}

// lastRequest returns the last request that was carried out, or "". base is the state's first Secret, and may be nil.
func lastRequest(base *corev1.Secret) string {
	var s success
	if base == nil || json.Unmarshal([]byte(base.Annotations[annotationLastRequest]), &s) != nil {
		return ""
	}
	return cmp.Or(s.Request, olderRequest(s.Tick))
}

// olderRequest reads a request from a tick, which is the only place where an older launcher has stored it.
func olderRequest(tick string) string {
	_, request, _ := strings.Cut(tick, requestMark)
	return request
}
