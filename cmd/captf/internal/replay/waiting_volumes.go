package replay

import (
	"context"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// chooseVolumes lets the pod write only to what ends with it.
func (w *Waiting) chooseVolumes(ctx context.Context) error {
	spec := &w.Pod.Spec
	if err := w.chooseMounts(); err != nil {
		return err
	}
	users := map[string][]string{} // the containers, by volume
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
		if err := w.readVolume(ctx, v, func(string, []byte) {}); err != nil { // the pod would never start
			return fmt.Errorf("volume %s: %w", v.Name, err)
		}
	}
	return nil
}

// isShared reports whether a volume outlives the pod, and could be written to.
func isShared(v corev1.Volume) bool {
	return v.EmptyDir == nil && v.Ephemeral == nil && v.Secret == nil && v.ConfigMap == nil && v.Projected == nil && v.DownwardAPI == nil
}

// chooseMounts gives the runner a working directory of its own, at the path that a state may hold.
func (w *Waiting) chooseMounts() error {
	runner, work := &w.Pod.Spec.Containers[0], w.workPath()
	var kept []corev1.VolumeMount
	hasWork := false
	for _, m := range runner.VolumeMounts {
		at := path.Clean(m.MountPath)
		hasRoot := within(w.rootPath(), at)
		switch {
		case at == work && w.volume(m.Name).EmptyDir != nil: // each pod has its own, and a kept container may fill it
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
	spec.Volumes = append(spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}})
	spec.Containers[0].VolumeMounts = append(spec.Containers[0].VolumeMounts, mount)
	return mount
}
