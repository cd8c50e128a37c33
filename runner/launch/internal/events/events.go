// Package events sends the launcher's Kubernetes events, each of them at most once.
package events

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/event"
	"github.com/captf/captf-runner/runner/naming"
)

const component = "captf-launch"

// Client is the part of client-go's EventInterface that this package uses.
type Client interface {
	Create(ctx context.Context, event *corev1.Event, opts metav1.CreateOptions) (*corev1.Event, error)
}

// Sender sends the events of one object.
type Sender struct {
	Client Client
	Object naming.Object
	// About is the Kubernetes object that the events refer to. If it has no name, nothing is sent.
	About corev1.ObjectReference
	Now   func() time.Time
	Log   *slog.Logger
}

// Send sends an event. Its name is derived from its reason and from key, so sending it again changes
// nothing. If the API server rejects the event, Send only logs that. If there is no answer, it returns
// an error, so that the next pass tries again.
func (s Sender) Send(ctx context.Context, key string, e event.Event) error {
	if s.About.Name == "" {
		return nil
	}
	s.About.Namespace = s.Object.Namespace
	now := metav1.NewTime(s.Now())
	sum := sha256.Sum256([]byte(strings.Join([]string{s.Object.String(), string(s.About.UID), string(e.Reason), key}, "\x00")))
	name := "captf-" + strings.ToLower(string(e.Reason)) + "-" + hex.EncodeToString(sum[:8])
	_, err := s.Client.Create(ctx, &corev1.Event{
		Name: name, Namespace: s.Object.Namespace,
		InvolvedObject: s.About, Type: e.Type, Reason: string(e.Reason), Message: e.Message,
		Source: corev1.EventSource{Component: component}, ReportingController: component, ReportingInstance: component,
		FirstTimestamp: now, LastTimestamp: now, Count: 1,
	}, metav1.CreateOptions{})
	switch {
	case err == nil || apierrors.IsAlreadyExists(err):
		return nil
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), absent.Is(err), apierrors.IsBadRequest(err):
		s.Log.Warn("the event could not be sent", "object", s.Object.String(), "reason", e.Reason, "error", err)
		return nil
	}
	return fmt.Errorf("send event %s: %w", e.Reason, err)
}
