package rootstore

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/label"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/runner/naming"
)

// ConfigName returns the name of the first config Secret of a Job.
func ConfigName(job string) string { return original.ConfigSecret(job) }

// ConfigNames returns the names of all config Secrets of a Job whose root has this many parts.
func ConfigNames(job string, parts int) []string {
	var names []string
	for i := range max(parts, 1) {
		names = append(names, naming.Part(ConfigName(job), i))
	}
	return names
}

// Config is the metadata that each config Secret of a Job carries beside the root module's files.
type Config struct {
	Job string
	// Record is the caller's description of the root module, if that is to be kept as a [Copy] after the apply.
	// Otherwise it is empty.
	Record string
	// Keep is true if the config Secrets are to stay after the Job has succeeded.
	Keep bool
	// WrittenAt is the time of the write. It gives the Secret a new resource version even if the files are the same, by
	// which [Store.TakeBack] notices that another launcher has written it.
	WrittenAt time.Time
}

// ConfigSecret is one config Secret, as it was read or written.
type ConfigSecret struct {
	Config
	*corev1.Secret
}

// First reports whether the Secret holds the first part of its root.
func (c ConfigSecret) First() bool { return c.Name == ConfigName(c.Job) }

// maxRewritten is how many bytes of files the first config Secret may hold.
const maxRewritten = 32 << 10

// SplitConfig is like [Split], for the config Secrets of a Job. If the first part would be large, it puts an empty part
// in front: [Store.HandOver] patches the first Secret, which makes etcd store all of that Secret a second time.
func SplitConfig(files map[string][]byte) (Parts, error) {
	parts, err := Split(files)
	if err != nil {
		return nil, err
	}
	size := 0
	for _, content := range parts[0] {
		size += len(content)
	}
	if size > maxRewritten {
		parts = append(Parts{{}}, parts...)
	}
	return parts, nil
}

// WriteConfig writes the config Secrets of a Job that does not exist yet, and overwrites any that a dead launcher has
// left. The first Secret owns the others. It returns the Secrets that it has written, also with an error.
func (s Store) WriteConfig(ctx context.Context, c Config, parts Parts, owners []metav1.OwnerReference) ([]ConfigSecret, error) {
	marks, err := label.Of(s.Object)
	if err != nil {
		return nil, err
	}
	marks[label.Config] = c.Job
	first := metav1.ObjectMeta{
		Name: ConfigName(c.Job), Namespace: s.Object.Namespace, Labels: marks, OwnerReferences: owners,
		Annotations: map[string]string{AnnotationWritten: c.WrittenAt.UTC().Format(time.RFC3339Nano)},
	}
	if c.Record != "" {
		first.Annotations[annotationRecord] = c.Record
	}
	if c.Keep {
		first.Annotations[annotationKeep] = "true"
	}
	var written []ConfigSecret
	for i, part := range parts.secrets(first) {
		if i > 0 {
			part.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Secret", Name: written[0].Name, UID: written[0].UID}}
		}
		secret, err := s.put(ctx, part)
		if err != nil {
			return written, fmt.Errorf("write config secret %s: %w", part.Name, err)
		}
		written = append(written, ConfigSecret{c, secret})
	}
	return written, nil
}

// HandOver makes the Job the only owner of its first config Secret, which in turn owns the others. They may
// contain credentials, and so must be deleted with the Job. It also records the Job's UID for the runner.
func (s Store) HandOver(ctx context.Context, written []ConfigSecret, job *batchv1.Job) error {
	var patch struct {
		Metadata struct {
			Owners      []metav1.OwnerReference `json:"ownerReferences"`
			Annotations map[string]string       `json:"annotations"`
		} `json:"metadata"`
	}
	patch.Metadata.Owners = []metav1.OwnerReference{{APIVersion: batchv1.SchemeGroupVersion.String(), Kind: "Job", Name: job.Name, UID: job.UID}}
	patch.Metadata.Annotations = original.ForJob(written[0].UID, job.UID)
	text, _ := json.Marshal(patch) // cannot fail for strings
	_, err := s.Secrets.Patch(ctx, written[0].Name, types.MergePatchType, text, metav1.PatchOptions{})
	return err
}

// TakeBack deletes config Secrets that no Job is known to use. It leaves any that another launcher has
// written since, because that launcher is about to create their Job.
func (s Store) TakeBack(ctx context.Context, unused ...ConfigSecret) error {
	for _, c := range unused {
		err := s.delete(ctx, c.Name, metav1.Preconditions{UID: &c.UID, ResourceVersion: &c.ResourceVersion})
		if err != nil {
			return err
		}
	}
	return nil
}

// DeleteConfig deletes a config Secret of a Job that has ended.
func (s Store) DeleteConfig(ctx context.Context, c ConfigSecret) error {
	return s.delete(ctx, c.Name, metav1.Preconditions{UID: &c.UID})
}

func (s Store) delete(ctx context.Context, name string, unchanged metav1.Preconditions) error {
	err := s.Secrets.Delete(ctx, name, metav1.DeleteOptions{Preconditions: &unchanged})
	if err != nil && !absent.Is(err) && !apierrors.IsConflict(err) {
		return fmt.Errorf("delete config secret %s: %w", name, err)
	}
	return nil
}

// ListConfig returns the config Secrets of all of the object's Jobs.
func (s Store) ListConfig(ctx context.Context) ([]ConfigSecret, error) {
	selector, err := label.Selector(s.Object, label.Config)
	if err != nil {
		return nil, err
	}
	list, err := s.Secrets.List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, fmt.Errorf("list config secrets: %w", err)
	}
	var all []ConfigSecret
	for _, secret := range list.Items {
		c := Config{
			Job:       secret.Labels[label.Config],
			Record:    secret.Annotations[annotationRecord],
			Keep:      secret.Annotations[annotationKeep] != "",
			WrittenAt: writtenAt(&secret),
		}
		all = append(all, ConfigSecret{c, &secret})
	}
	return all, nil
}

// Files returns all files of a Job's root module. first is the Job's first config Secret.
func (s Store) Files(ctx context.Context, first ConfigSecret) (map[string][]byte, error) {
	return s.joinParts(ctx, first.Secret)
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
