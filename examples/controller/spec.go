package main

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/runner/launch"
)

const defaultFetchEvery = 5 * time.Minute

// launchSpec translates a Workspace for the launcher.
func (w *Workspace) launchSpec(runnerImage string) (spec launch.Spec, err error) {
	s := w.Spec
	spec = launch.Spec{
		Owner: corev1.ObjectReference{APIVersion: groupVersion.String(), Kind: "Workspace", Namespace: w.Namespace, Name: w.Name, UID: w.UID, ResourceVersion: w.ResourceVersion},
		Template: launch.Template{
			Image: s.Image, RunnerImage: runnerImage, Root: s.Root, EnvFrom: s.envFrom(), ServiceAccount: s.ServiceAccount,
			PullSecrets: s.PullSecrets, ProviderCache: s.ProviderCache, Spot: s.Spot, Adjust: s.place,
			Resources:  corev1.ResourceRequirements{Requests: resourceList(s.Resources.Requests), Limits: resourceList(s.Resources.Limits)},
			OwnBackend: s.Root != "", BackendConfig: s.BackendConfig, Workspace: s.BackendWorkspace, AdoptByName: s.AdoptByName,
			PassEnv: s.PassEnv, Policy: s.Policy,
		},
		Schedule: launch.Schedule{
			Applied: w.Status.Applied, ApplyStarted: w.Status.ApplyStarted,
			Paused: s.Paused, OnDelete: s.DeletionPolicy, Review: s.Review, ApprovedPlan: s.ApprovedPlan,
			DriftEvery: s.DriftEvery.Duration, RefreshEvery: s.RefreshEvery.Duration, Remediate: s.Remediate,
			FetchEvery: cmp.Or(s.FetchEvery, &metav1.Duration{Duration: defaultFetchEvery}).Duration,
		}.For(w),
		OutputsTo: s.OutputsSecret, TakeOver: s.TakeOver,
	}
	for _, v := range s.VariablesFrom {
		spec.VariablesFrom = append(spec.VariablesFrom, launch.VariableSource{Name: v.Name, Secret: string(v.Secret), ConfigMap: string(v.ConfigMap), Key: v.Key, JSON: v.JSON})
	}
	for _, a := range s.Answers {
		spec.Answers = append(spec.Answers, launch.Answer(a))
	}
	if s.JobPatch != "" {
		spec.Template.Patch = []byte(s.JobPatch)
	}
	if s.Root != "" {
		spec.Variables = s.Variables
		return spec, nil
	}
	root := launch.Root{Variables: s.Variables, Outputs: s.Outputs}
	for _, v := range s.VariablesFrom {
		root.Declared = append(root.Declared, v.Name)
	}
	spec.Files, err = root.Files()
	return spec, err
}

// shown returns the outputs to show in the status, which are the ones that spec.outputs lists. It deletes the others
// from the map.
func (s WorkspaceSpec) shown(outputs map[string]json.RawMessage) map[string]json.RawMessage {
	maps.DeleteFunc(outputs, func(name string, _ json.RawMessage) bool { return !slices.Contains(s.Outputs, name) })
	return outputs
}

func (s WorkspaceSpec) envFrom() []corev1.EnvFromSource {
	if s.EnvSecret == "" {
		return nil
	}
	return []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: s.EnvSecret}}}}
}

// place adds the node selector, the tolerations and the volume claim to a Job, since launch.Template has no fields for
// them.
func (s WorkspaceSpec) place(job *batchv1.Job) {
	pod := &job.Spec.Template.Spec
	pod.NodeSelector = labels.Merge(pod.NodeSelector, s.NodeSelector)
	pod.Tolerations = append(pod.Tolerations, s.Tolerations...)
	if s.VolumeClaim == "" {
		return
	}
	claim := &corev1.PersistentVolumeClaimVolumeSource{ClaimName: s.VolumeClaim}
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: claim}})
	pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "data", MountPath: "/captf/data"})
}

func resourceList(quantities map[corev1.ResourceName]Quantity) corev1.ResourceList {
	if quantities == nil {
		return nil
	}
	list := corev1.ResourceList{}
	for name, q := range quantities {
		list[name] = q.Quantity
	}
	return list
}
