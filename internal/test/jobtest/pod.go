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

// Mount does for the runner's container what a kubelet would, for a test that runs the real runner in
// its place. It writes the volumes below dir, and returns the arguments, with those paths, and the
// environment.
func Mount(ctx context.Context, client kubernetes.Interface, job *batchv1.Job, dir string) (args, env []string, err error) {
	pod := job.Spec.Template.Spec
	runner, paths := pod.Containers[0], []string{"$$", "$", "$(CAPTF_JOB_UID)", string(job.UID)}
	for _, mount := range runner.VolumeMounts {
		volume := pod.Volumes[slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })]
		path := filepath.Join(dir, mount.MountPath)
		paths = append(paths, "="+mount.MountPath, "="+path)
		if err := fill(ctx, client, job.Namespace, volume, path); err != nil {
			return nil, nil, err
		}
	}
	for _, arg := range runner.Args {
		args = append(args, strings.NewReplacer(paths...).Replace(arg))
	}
	env = []string{"CAPTF_JOB_UID=" + string(job.UID)}
	for _, variable := range runner.Env {
		if variable.Value != "" {
			env = append(env, variable.Name+"="+variable.Value)
		}
	}
	return args, env, nil
}

// fill makes a directory anew, with the files of a volume's Secrets.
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
