package jobtest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// Mount prepares the runner's container of a Job as a kubelet would, so that a test can start the real runner as a
// local process. It writes the volumes below dir. It returns the container's arguments, with the mount paths moved
// below dir, and its environment.
func Mount(ctx context.Context, client kubernetes.Interface, job *batchv1.Job, dir string) (args, env []string, err error) {
	return MountPod(ctx, client, &corev1.Pod{Spec: job.Spec.Template.Spec,
		Namespace: job.Namespace, Name: job.Name + "-x1y2z", UID: "pod-of-" + job.UID, Labels: map[string]string{batchv1.ControllerUidLabel: string(job.UID)}}, dir)
}

// MountPod is [Mount] for a pod that exists.
func MountPod(ctx context.Context, client kubernetes.Interface, pod *corev1.Pod, dir string) (args, env []string, err error) {
	jobUID := pod.Labels[batchv1.ControllerUidLabel]
	volumes := pod.Spec.Volumes
	runner, paths := pod.Spec.Containers[0], []string{"$$", "$", "$(CAPTF_JOB_UID)", jobUID}
	for _, mount := range runner.VolumeMounts {
		volume := volumes[slices.IndexFunc(volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })]
		path := filepath.Join(dir, mount.MountPath)
		paths = append(paths, "="+mount.MountPath, "="+path)
		if err := fill(ctx, client, pod.Namespace, volume, path); err != nil {
			return nil, nil, err
		}
	}
	for _, arg := range runner.Args {
		args = append(args, strings.NewReplacer(paths...).Replace(arg))
	}
	env = []string{"CAPTF_JOB_UID=" + jobUID}
	fields := map[string]string{"metadata.uid": string(pod.UID), "metadata.name": pod.Name, "metadata.namespace": pod.Namespace}
	for _, variable := range runner.Env {
		value := variable.Value
		from := variable.ValueFrom
		if from != nil && from.FieldRef != nil && strings.HasPrefix(variable.Name, "CAPTF_") {
			value = fields[from.FieldRef.FieldPath]
		}
		if value != "" {
			env = append(env, variable.Name+"="+value)
		}
	}
	return args, env, nil
}

// fill replaces dir by a directory with the files of a volume's Secrets.
func fill(ctx context.Context, client kubernetes.Interface, namespace string, volume corev1.Volume, dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	var names []string
	if volume.Secret != nil {
		names = append(names, volume.Secret.SecretName)
	}
	if volume.Projected != nil {
		for _, source := range volume.Projected.Sources {
			names = append(names, source.Secret.Name)
		}
	}
	for _, name := range names {
		secret, err := client.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		for file, content := range secret.Data {
			if err := os.WriteFile(filepath.Join(dir, file), content, 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}
