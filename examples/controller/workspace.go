package main

import (
	"encoding/json"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/captf/captf-runner/runner/launch"
)

var groupVersion = schema.GroupVersion{Group: "example.captf.io", Version: "v1alpha1"}

// Workspace is a module with its variables and its state. deploy/crd.yaml describes the fields.
type Workspace struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              WorkspaceSpec   `json:"spec"`
	Status            WorkspaceStatus `json:"status,omitzero"`
}

// WorkspaceSpec is what a person asks for.
type WorkspaceSpec struct {
	Image        string                     `json:"image"`
	Variables    map[string]json.RawMessage `json:"variables,omitempty"`
	Outputs      []string                   `json:"outputs,omitempty"`
	EnvSecret    string                     `json:"envSecret,omitempty"`
	VolumeClaim  string                     `json:"volumeClaim,omitempty"`
	DriftEvery   metav1.Duration            `json:"driftEvery,omitzero"`
	Remediate    bool                       `json:"remediate,omitempty"`
	Review       launch.Review              `json:"review,omitempty"`
	ApprovedPlan string                     `json:"approvedPlan,omitempty"`
	Paused       bool                       `json:"paused,omitempty"`

	Root           string                  `json:"root,omitempty"`
	FetchEvery     *metav1.Duration        `json:"fetchEvery,omitempty"`
	VariablesFrom  []launch.VariableSource `json:"variablesFrom,omitempty"`
	OutputsSecret  string                  `json:"outputsSecret,omitempty"`
	DeletionPolicy launch.Deletion         `json:"deletionPolicy,omitempty"`

	ServiceAccount string                      `json:"serviceAccount,omitempty"`
	PullSecrets    []string                    `json:"pullSecrets,omitempty"`
	ProviderCache  string                      `json:"providerCache,omitempty"`
	Resources      corev1.ResourceRequirements `json:"resources,omitzero"`
	NodeSelector   map[string]string           `json:"nodeSelector,omitempty"`
	Tolerations    []corev1.Toleration         `json:"tolerations,omitempty"`
}

// WorkspaceStatus is for people: decisions read only Applied.
type WorkspaceStatus struct {
	Conditions []metav1.Condition         `json:"conditions,omitempty"`
	Outputs    map[string]json.RawMessage `json:"outputs,omitempty"`
	Applied    bool                       `json:"applied,omitempty"`
	Plan       string                     `json:"plan,omitempty"`
}

// WorkspaceList is a list of Workspaces.
type WorkspaceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`
	Items           []Workspace `json:"items"`
}

func newScheme() *runtime.Scheme {
	s := runtime.NewScheme()
	s.AddKnownTypes(groupVersion, &Workspace{}, &WorkspaceList{})
	metav1.AddToGroupVersion(s, groupVersion)
	return s
}

// DeepCopy goes through JSON for the spec, so that a new field cannot be forgotten.
func (w *Workspace) DeepCopy() *Workspace {
	c := *w
	w.ObjectMeta.DeepCopyInto(&c.ObjectMeta)
	spec, _ := json.Marshal(w.Spec) // it was read from JSON
	c.Spec = WorkspaceSpec{}
	_ = json.Unmarshal(spec, &c.Spec)
	c.Status.Conditions, c.Status.Outputs = slices.Clone(w.Status.Conditions), maps.Clone(w.Status.Outputs)
	return &c
}

// DeepCopyObject implements runtime.Object.
func (w *Workspace) DeepCopyObject() runtime.Object { return w.DeepCopy() }

// DeepCopyObject implements runtime.Object.
func (l *WorkspaceList) DeepCopyObject() runtime.Object {
	c := &WorkspaceList{TypeMeta: l.TypeMeta, ListMeta: *l.ListMeta.DeepCopy()}
	for i := range l.Items {
		c.Items = append(c.Items, *l.Items[i].DeepCopy())
	}
	return c
}
