package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// CreateInGroup creates an event through events.k8s.io, for a role that allows only that API group.
func (e Events) CreateInGroup(ctx context.Context, event *Event) error {
	e.path = "/apis/events.k8s.io/v1"
	meta := event.ObjectMeta
	meta.GenerateName = strings.TrimSuffix(meta.GenerateName, ".") // only the core API group allows a trailing dot
	_, err := call[json.RawMessage](ctx, e.client, e.request(http.MethodPost, nil), map[string]any{
		"metadata": &meta, "regarding": event.InvolvedObject, "eventTime": metav1.NewMicroTime(event.FirstTimestamp.Time),
		"type": event.Type, "reason": event.Reason, "action": cmp.Or(event.Action, event.Reason), "note": event.Message,
		"reportingController": event.ReportingController, "reportingInstance": cmp.Or(event.ReportingInstance, event.ReportingController),
	})
	return err
}
