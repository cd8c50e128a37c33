package replay

import (
	"context"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// chooseVolumes makes every volume that outlives the debug pod read-only, and drops the volumes that no container uses.
// It returns an error if the pod would lack the root module, or could not start.
func (w *Waiting) chooseVolumes(ctx context.Context) error {
	spec := &w.Pod.Spec
	if err := w.chooseMounts(); err != nil {
		return err
	}
	users := map[string][]string{} // the names of the containers that use each volume
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for i, m := range c.VolumeMounts {
			users[m.Name] = append(users[m.Name], c.Name)
			c.VolumeMounts[i].ReadOnly = m.ReadOnly || slices.ContainsFunc(spec.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name && isShared(v) })
		}
		for _, device := range c.VolumeDevices {
			users[device.Name] = append(users[device.Name], c.Name)
		}
	}
	for _, m := range w.runner.VolumeMounts {
		isEmpty := w.isFilledByOthers(*w.volume(m.Name)) && len(users[m.Name]) == 1
		if isEmpty && within(w.rootPath(), path.Clean(m.MountPath)) {
			return cmdline.Usagef("its root is in the volume %s, which an init container fills: name that with --keep", m.Name)
		}
	}
	spec.Volumes = slices.DeleteFunc(spec.Volumes, func(v corev1.Volume) bool { return users[v.Name] == nil })
	for _, v := range spec.Volumes {
		if claim := v.PersistentVolumeClaim; claim != nil {
			claim.ReadOnly = true
			w.Missing = append(w.Missing, "write access to the claim "+claim.ClaimName+", which may hold up the next Job until you delete this pod")
		}
		if v.Projected != nil {
			v.Projected.Sources = slices.DeleteFunc(v.Projected.Sources, isBackup)
		}
		// With a missing Secret or ConfigMap, the pod would never start.
		if err := w.readVolume(ctx, v, func(string, []byte) {}); err != nil {
			return fmt.Errorf("volume %s: %w", v.Name, err)
		}
	}
	return nil
}

// isShared reports whether a volume outlives the pod, and could be written to.
func isShared(v corev1.Volume) bool {
	return v.EmptyDir == nil && v.Ephemeral == nil && v.Secret == nil && v.ConfigMap == nil && v.Projected == nil && v.DownwardAPI == nil
}

// chooseMounts gives the runner an emptyDir as its working directory, and drops the mounts that a plan does not need.
// The directory keeps the path that it has in the Job, because the state may contain that path.
func (w *Waiting) chooseMounts() error {
	runner, work := &w.Pod.Spec.Containers[0], w.workPath()
	var kept []corev1.VolumeMount
	hasWork := false
	for _, m := range runner.VolumeMounts {
		at := path.Clean(m.MountPath)
		hasRoot := within(w.rootPath(), at)
		switch {
		// Keep an emptyDir: each pod has its own, and a container of --keep may fill it.
		case at == work && w.volume(m.Name).EmptyDir != nil:
			hasWork = true
		case at == work && hasRoot:
			return cmdline.Usagef("its root is in its working directory on the volume %s, which the pod must not write to: use docker with -v", m.Name)
		case at == work, w.isCacheOrRescue(at) && !hasRoot:
			continue
		}
		kept = append(kept, m)
	}
	runner.VolumeMounts = kept
	if !hasWork {
		w.addEmptyDir("captf-debug-work", work)
	}
	return nil
}

func (w *Waiting) addEmptyDir(name, at string) corev1.VolumeMount {
	spec, mount := &w.Pod.Spec, corev1.VolumeMount{Name: name, MountPath: at}
	spec.Volumes = append(spec.Volumes, corev1.Volume{Name: name, EmptyDir: &corev1.EmptyDirVolumeSource{}})
	spec.Containers[0].VolumeMounts = append(spec.Containers[0].VolumeMounts, mount)
	return mount
}
