//go:build integration

package launch

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
)

// The API server judges the pod, with its defaults and its LimitRanges.
func TestDefaultRequests(t *testing.T) {
	t.Parallel()
	memory := func(text string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(text)}
	}
	for name, tt := range map[string]struct {
		resources corev1.ResourceRequirements
		patch     string
		limits    *corev1.LimitRangeItem
		want      string // CPU and memory
	}{
		"nothing is said": {want: "10m 64Mi"},
		"a lower limit":   {resources: corev1.ResourceRequirements{Limits: memory("32Mi")}, want: "10m 32Mi"},
		"a higher limit":  {resources: corev1.ResourceRequirements{Limits: memory("1Gi")}, want: "10m 1Gi"},
		"a request of 0":  {resources: corev1.ResourceRequirements{Requests: memory("0")}, want: "10m 0"},
		"a patch":         {patch: `{spec: {template: {spec: {containers: [{name: runner, resources: {limits: {cpu: 5m}}}]}}}}`, want: "5m 64Mi"},
		"a LimitRange":    {limits: &corev1.LimitRangeItem{Type: corev1.LimitTypeContainer, Min: memory("256Mi")}, want: "0 256Mi"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := setUp(t)
			core, namespace := f.client.CoreV1(), f.object.id.Namespace
			f.object.template.Resources = tt.resources
			if tt.patch != "" {
				f.object.template.Patch = []byte(tt.patch)
			}
			if tt.limits != nil {
				limits := &corev1.LimitRange{Name: "limits", Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{*tt.limits}}}
				_, err := core.LimitRanges(namespace).Create(t.Context(), limits, metav1.CreateOptions{})
				f.must(err)
			}
			pod, err := core.Pods(namespace).Get(t.Context(), f.finish(f.start(), jobtest.Succeeded).Outcome.Pod, metav1.GetOptions{})
			f.must(err)
			requests := pod.Spec.Containers[0].Resources.Requests
			got := fmt.Sprint(requests.Cpu(), " ", requests.Memory())
			if got != tt.want || len(tt.resources.Requests) > 1 {
				t.Errorf("the pod requests %s, want %s; the template has %v", got, tt.want, tt.resources.Requests)
			}
		})
	}
}
