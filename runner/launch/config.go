package launch

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// annotationKeep marks the config Secret of a Job with [Template.KeepRoot]. Another launcher, without
// that template, may book the run.
const annotationKeep = "captf.io/keep"

// abandoned is the age from which a config Secret without a Job is no longer considered to be
// waiting for one.
const abandoned = 5 * time.Minute

// removeConfig deletes the rendered roots that are of no more use, since they may contain credentials.
// That of the run being booked, if any, may stay for captf debug.
func (p *pass) removeConfig(ctx context.Context, booking *Run) error {
	selected, err := selector(p.id, LabelConfig)
	if err != nil {
		return err
	}
	list, err := p.Clients.Secrets.List(ctx, metav1.ListOptions{LabelSelector: selected})
	if err != nil {
		return fmt.Errorf("list config secrets: %w", err)
	}
	for i := range list.Items {
		s := &list.Items[i]
		this := &metav1.Preconditions{UID: &s.UID}
		switch job := s.Labels[LabelConfig]; {
		case booking != nil && job == booking.Name:
			if err := p.keepApplied(ctx, booking, s); err != nil {
				return err
			}
			if keepsConfig(booking, s) {
				continue
			}
		case p.leftBehind(s, job):
			this.ResourceVersion = &s.ResourceVersion // another launcher may be about to use it
		default:
			continue
		}
		err := p.Clients.Secrets.Delete(ctx, s.Name, metav1.DeleteOptions{Preconditions: this})
		if err != nil && !absent.Is(err) && !apierrors.IsConflict(err) {
			return fmt.Errorf("delete config secret %s: %w", s.Name, err)
		}
	}
	return nil
}

// keepsConfig reports whether the config Secret of a run stays when it is booked. It never outlives the Job.
func keepsConfig(r *Run, s *corev1.Secret) bool {
	return ownedBy(s, r.UID) && (r.verdict() != Succeeded || s.Annotations[annotationKeep] != "")
}

// leftBehind reports whether no pod will read a config Secret any more.
func (p *pass) leftBehind(s *corev1.Secret, job string) bool {
	if _, ours := naming.ParseJob(p.id, job); !ours {
		return false
	}
	i := slices.IndexFunc(p.seen.Runs, func(r Run) bool { return r.Name == job })
	if i < 0 {
		return p.now().Sub(writtenAt(s)) > abandoned
	}
	return p.seen.Runs[i].Booked
}

// writtenAt returns when a config Secret was written. A launcher that finds one left behind by
// another overwrites it, so the creation time is not enough.
func writtenAt(s *corev1.Secret) time.Time {
	at, err := time.Parse(time.RFC3339Nano, s.Annotations[AnnotationWritten])
	if err != nil || at.Before(s.CreationTimestamp.Time) {
		return s.CreationTimestamp.Time
	}
	return at
}
