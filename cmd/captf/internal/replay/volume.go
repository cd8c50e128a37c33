package replay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/state"
)

// source is a Secret or a ConfigMap that a pod reads.
type source struct {
	secret   bool
	name     string
	optional *bool
	items    []corev1.KeyToPath // the keys to take and their paths; if empty, every key under its own name
}

// sourcesOf returns the Secrets and ConfigMaps that fill a volume. ok is false for a volume whose content cannot be
// copied, such as a PersistentVolumeClaim or a hostPath.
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
		case isBackup(p):
		case p.Secret != nil:
			all = append(all, source{true, p.Secret.Name, p.Secret.Optional, p.Secret.Items})
		case p.ConfigMap != nil:
			all = append(all, source{false, p.ConfigMap.Name, p.ConfigMap.Optional, p.ConfigMap.Items})
		case p.ServiceAccountToken != nil: // gatherVolume requests a new token
		default:
			return nil, false
		}
	}
	return all, true
}

// isBackup reports whether p mounts a Secret of the backup that a restore Job puts back. A plan does not need it, and
// the backup may have been deleted since.
func isBackup(p corev1.VolumeProjection) bool {
	return p.Secret != nil && slices.ContainsFunc(p.Secret.Items, func(item corev1.KeyToPath) bool {
		return item.Key == state.DataKey && path.Dir(item.Path) == "restore"
	})
}

// volume returns the pod's volume with this name. It must exist, which the API server has checked for the name in any
// volume mount.
func (r *Replay) volume(name string) *corev1.Volume {
	return &r.pod.Spec.Volumes[slices.IndexFunc(r.pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name })]
}

// gatherVolumes copies the content of the runner's volumes, and sets up the container's mounts. The working directory
// is a folder on this machine, so that edits outlive the container.
func (r *Replay) gatherVolumes(ctx context.Context) error {
	r.mounts["/etc/passwd"] = mount{usersFile, true} // a mount of the Job at this path replaces it below
	for _, m := range r.runner.VolumeMounts {
		at := path.Clean(m.MountPath)
		v := *r.volume(m.Name)
		if at == accountPath && v.Projected != nil {
			// Skip the mounted ServiceAccount token, and let [Replay.addAccount] provide a new one.
			r.pod.Spec.AutomountServiceAccountToken = nil
			continue
		}
		if r.options.Folders[at] != "" {
			continue
		}
		_, canCopy := sourcesOf(v)
		canCopy = canCopy && m.SubPathExpr == "" // only the kubelet knows what subPathExpr has expanded to
		if !canCopy || r.isFilledByOthers(v) {
			if err := r.goWithout(v.Name, at); err != nil {
				return err
			}
		}
		if !canCopy {
			continue
		}
		if err := r.gatherVolume(ctx, v, within(r.rootPath(), at)); err != nil {
			return fmt.Errorf("volume %s: %w", v.Name, err)
		}
		r.mounts[at] = mount{path.Join(volumesDir, v.Name, m.SubPath), m.ReadOnly || v.EmptyDir == nil}
	}
	r.mounts[r.workPath()] = mount{from: workDir}
	for at, folder := range r.options.Folders {
		r.mounts[at] = mount{from: folder}
	}
	return nil
}

// addMountPoints creates an empty file or folder for each mount that lies inside another mount. Docker cannot create
// that mount point itself if the outer mount is read-only.
func (r *Replay) addMountPoints() {
	for _, at := range slices.Sorted(maps.Keys(r.mounts)) {
		above := path.Dir(at)
		for len(above) > 1 && r.mounts[above].from == "" {
			above = path.Dir(above)
		}
		inner, outer := r.mounts[at], r.mounts[above]
		point := path.Join(outer.from, strings.TrimPrefix(at, above))
		switch _, exists := r.files[point]; {
		case exists, outer.from == "", outer.isGiven() && inner.isGiven():
		case outer.isGiven():
			r.Missing = append(r.Missing, "your "+point+", which a volume of the Job hides: to plan with it, give "+shell.Join("-v", point+":"+at))
		case r.isFile(inner):
			r.files[point] = nil
		default:
			r.folders = append(r.folders, point)
		}
	}
}

func (r *Replay) isFile(m mount) bool {
	if m.isGiven() {
		info, err := os.Stat(m.from)
		return err == nil && !info.IsDir()
	}
	_, isFile := r.files[m.from]
	return isFile
}

// isFilledByOthers reports whether an init container that the script does not run may have written to a volume.
func (r *Replay) isFilledByOthers(v corev1.Volume) bool {
	return v.EmptyDir != nil && slices.ContainsFunc(r.pod.Spec.InitContainers, func(c corev1.Container) bool {
		isOurs := c.Name == r.runner.Name || (r.copier != nil && c.Name == r.copier.Name)
		return !isOurs && slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name })
	})
}

// goWithout notes that the content of the volume at this path cannot be copied. It returns an error if the root is in it.
func (r *Replay) goWithout(name, at string) error {
	wayOn := "put its files into a folder, and give " + shell.Join("-v", "FOLDER:"+at)
	switch root := r.rootPath(); {
	case within(root, at) && r.given(root) == "":
		return cmdline.Usagef("its root is in the volume %s, which cannot be copied: %s", name, wayOn)
	case !r.isCacheOrRescue(at):
		r.Missing = append(r.Missing, "the volume "+name+": if the plan needs it, "+wayOn)
	}
	return nil
}

// gatherVolume copies the files of a volume. A kubelet also has them below ..data, which a policy may name, so they are
// linked there. The root's volume gets no such folder, which would end up among the files that a person edits.
func (r *Replay) gatherVolume(ctx context.Context, v corev1.Volume, hasRoot bool) error {
	folder := path.Join(volumesDir, v.Name)
	r.folders = append(r.folders, folder)
	hasPrograms := v.ConfigMap != nil && v.ConfigMap.DefaultMode != nil && *v.ConfigMap.DefaultMode&0o111 != 0
	add := func(file string, data []byte) {
		r.files[path.Join(folder, file)] = data
		r.programs[path.Join(folder, file)] = hasPrograms
		if top, _, _ := strings.Cut(file, "/"); !hasRoot {
			r.links[path.Join(folder, "..data", top)] = "../" + top
		}
	}
	if err := r.readVolume(ctx, v, add); err != nil {
		return err
	}
	for _, p := range cmp.Or(v.Projected, &corev1.ProjectedVolumeSource{}).Sources {
		if wanted := p.ServiceAccountToken; wanted != nil {
			token, err := r.token(ctx, wanted.Audience)
			if err != nil {
				return err
			}
			add(wanted.Path, []byte(token))
		}
	}
	return nil
}

// readVolume calls the function add for each file that a volume has from Secrets and ConfigMaps.
func (r *Replay) readVolume(ctx context.Context, v corev1.Volume, add func(name string, value []byte)) error {
	sources, _ := sourcesOf(v)
	for _, s := range sources {
		if err := r.read(ctx, s, add); err != nil {
			return err
		}
	}
	return nil
}

// read calls the function add with the name and the value of each key that the pod takes from a Secret or a ConfigMap.
// A missing optional source is no error.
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
