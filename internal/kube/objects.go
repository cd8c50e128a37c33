package kube

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/secret"
)

// List is a page of objects. On the last page the Continue field of ListMeta is empty.
type List[T any] struct {
	metav1.ListMeta `json:"metadata"`
	Items           []T `json:"items"`
}

// Secret is a core/v1 Secret.
type Secret = secret.Secret

// ConfigMap is a core/v1 ConfigMap, with all of its fields.
type ConfigMap struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Immutable         *bool             `json:"immutable,omitempty"`
	Data              map[string]string `json:"data,omitempty"`
	BinaryData        map[string][]byte `json:"binaryData,omitempty"`
}

// Event is a core/v1 Event, with the fields that a writer sets. It must be in the namespace of the
// object that it is about.
type Event struct {
	metav1.TypeMeta     `json:",inline"`
	metav1.ObjectMeta   `json:"metadata"`
	InvolvedObject      ObjectReference `json:"involvedObject"`
	Reason              string          `json:"reason,omitempty"`
	Message             string          `json:"message,omitempty"` // at most 1024 bytes
	Type                string          `json:"type,omitempty"`    // Normal or Warning
	Action              string          `json:"action,omitempty"`
	Source              EventSource     `json:"source,omitzero"`
	FirstTimestamp      metav1.Time     `json:"firstTimestamp,omitzero"`
	LastTimestamp       metav1.Time     `json:"lastTimestamp,omitzero"`
	Count               int32           `json:"count,omitempty"`
	ReportingController string          `json:"reportingComponent,omitempty"`
	ReportingInstance   string          `json:"reportingInstance,omitempty"`
}

// ObjectReference refers to the object that an event is about.
type ObjectReference struct {
	APIVersion string `json:"apiVersion,omitempty"`
	Kind       string `json:"kind,omitempty"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name,omitempty"`
	UID        string `json:"uid,omitempty"`
}

// EventSource identifies the program that reports an event.
type EventSource struct {
	Component string `json:"component,omitempty"`
	Host      string `json:"host,omitempty"`
}
