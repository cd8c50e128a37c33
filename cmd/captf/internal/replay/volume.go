package replay

import (
	"context"
	"maps"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/state"
)

// source is a Secret or a ConfigMap that a pod reads.
type source struct {
	secret   bool
	name     string
	optional *bool
	items    []corev1.KeyToPath // none means every key, under its own name
}

// sourcesOf returns what fills a volume. It returns false for one that only a node can provide.
func sourcesOf(v corev1.Volume) (all []source, ok bool) {
	switch {
	case v.Secret != nil:
		return []source{{true, v.Secret.SecretName, v.Secret.Optional, v.Secret.Items}}, true
	case v.ConfigMap != nil:
		return []source{{false, v.ConfigMap.Name, v.ConfigMap.Optional, v.ConfigMap.Items}}, true
	case v.Projected == nil:
		return nil, v.EmptyDir != nil
	}
	for _, p := range v.Projected.Sources {
		switch {
		case p.Secret != nil && slices.ContainsFunc(p.Secret.Items, isBackup): // a plan needs none, and it may be pruned
		case p.Secret != nil:
			all = append(all, source{true, p.Secret.Name, p.Secret.Optional, p.Secret.Items})
		case p.ConfigMap != nil:
			all = append(all, source{false, p.ConfigMap.Name, p.ConfigMap.Optional, p.ConfigMap.Items})
		default:
			return nil, false
		}
	}
	return all, true
}

func isBackup(item corev1.KeyToPath) bool {
	return item.Key == state.DataKey && path.Dir(item.Path) == "restore"
}

func (r *Replay) gatherVolume(ctx context.Context, name string) error {
	volumes := r.pod().Volumes // the API server has checked that it is among them
	sources, ok := sourcesOf(volumes[slices.IndexFunc(volumes, func(v corev1.Volume) bool { return v.Name == name })])
	if !ok {
		r.Missing = append(r.Missing, "the volume "+name)
		return nil
	}
	r.volumes[name] = true
	for _, s := range sources {
		if err := r.read(ctx, s, func(file string, data []byte) { r.files[path.Join(name, file)] = data }); err != nil {
			return err
		}
	}
	return nil
}

// read calls add for each item of a source.
func (r *Replay) read(ctx context.Context, s source, add func(name string, value []byte)) error {
	data, err := r.get(ctx, s)
	if absent.Is(err) && s.optional != nil && *s.optional {
		return nil
	}
	for key, value := range data {
		if len(s.items) == 0 {
			add(key, value)
		}
		for _, item := range s.items {
			if item.Key == key {
				add(item.Path, value)
			}
		}
	}
	return err
}

func (r *Replay) get(ctx context.Context, s source) (map[string][]byte, error) {
	if s.secret {
		secret, err := r.api.Secrets(r.job.Namespace).Get(ctx, s.name, metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		return secret.Data, nil
	}
	config, err := r.api.ConfigMaps(r.job.Namespace).Get(ctx, s.name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	data := map[string][]byte{}
	maps.Copy(data, config.BinaryData)
	for key, text := range config.Data {
		data[key] = []byte(text)
	}
	return data, nil
}
