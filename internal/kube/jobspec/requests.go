package jobspec

import (
	"maps"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
)

// defaultRequests take a pod out of the class BestEffort, which a node evicts first. They are small, so
// that the pod still fits a busy node.
var defaultRequests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m"), corev1.ResourceMemory: resource.MustParse("64Mi")}

// AddRequests gives the runner the default request for each resource for which its container has neither a request nor
// a limit. A limit is enough, because Kubernetes uses it as the request, and would refuse a request above it. If the
// pod has pod-level resources, nothing is added. Call AddRequests after [Patch] and [Adjust].
func AddRequests(job *batchv1.Job) {
	pod := &job.Spec.Template.Spec
	if pod.Resources != nil {
		return
	}
	runner := runnerOf(pod)
	requests := corev1.ResourceList{} // the present map belongs to the caller's template
	maps.Copy(requests, runner.Resources.Requests)
	for name, quantity := range defaultRequests {
		_, requested := runner.Resources.Requests[name]
		_, limited := runner.Resources.Limits[name]
		if !requested && !limited {
			requests[name] = quantity.DeepCopy()
		}
	}
	before := runner.Resources
	runner.Resources.Requests = requests
	ShareResources(job, before)
}

// ShareResources gives the init container the runner's resources, because a quota demands them of every container. The
// second argument has the resources that both containers had at first. If [Patch] or [Adjust] has changed the init
// container's resources since, it keeps them.
func ShareResources(job *batchv1.Job, before corev1.ResourceRequirements) {
	pod := &job.Spec.Template.Spec
	for i, c := range pod.InitContainers {
		if c.Name == copyContainer && equality.Semantic.DeepEqual(c.Resources, before) {
			pod.InitContainers[i].Resources = *runnerOf(pod).Resources.DeepCopy()
		}
	}
}
