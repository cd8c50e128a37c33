package jobspec

import (
	"path"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/runner/naming"
)

const (
	// RunnerContainer is the name of the container that runs captf-runner.
	RunnerContainer = "runner"
	// KeyFile is the entry in the plan key's Secret that holds the key for plan hashes. It is also the name of the
	// mounted file in naming.KeyPath.
	KeyFile = "key"

	copyContainer = "copy"
	runnerPath    = naming.BinPath + "/captf-runner"
	workVolume    = "work"
	cacheVolume   = "provider-cache"
)

// User is the user ID and group ID of a Job's processes.
const User = 65532

// Environment variables of the runner's container that are set through the downward API.
const (
	envNamespace = "KUBE_NAMESPACE"
	envPod       = "POD_NAME"
)

// podAnnotations returns, if s.Undisturbed is set, the annotations that keep the cluster autoscaler and Karpenter from
// evicting the pod in order to remove its node.
func (s Spec) podAnnotations() map[string]string {
	if !s.Undisturbed {
		return nil
	}
	return map[string]string{"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"}
}

func (s Spec) pod() corev1.PodSpec {
	spec := corev1.PodSpec{
		RestartPolicy:                 corev1.RestartPolicyNever,
		TerminationGracePeriodSeconds: new(s.Grace),
		ServiceAccountName:            s.ServiceAccount,
		EnableServiceLinks:            new(false),
		SecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(User)), RunAsGroup: new(int64(User)), FSGroup: new(int64(User)),
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		Volumes: s.volumes(),
		InitContainers: []corev1.Container{{
			Name: copyContainer, Image: s.RunnerImage, ImagePullPolicy: s.PullPolicy, Args: []string{"copy", runnerPath},
			// This reserves nothing extra: a pod needs the larger of its init container's and its main container's
			// resources.
			Resources:       *s.Resources.DeepCopy(),
			SecurityContext: restricted(), VolumeMounts: []corev1.VolumeMount{{Name: "bin", MountPath: naming.BinPath}},
		}},
		Containers: []corev1.Container{s.container()},
	}
	if s.ProviderCache != "" { // otherwise the kubelet changes the group of every file in the cache, for every pod
		spec.SecurityContext.FSGroupChangePolicy = new(corev1.FSGroupChangeOnRootMismatch)
	}
	for _, name := range s.PullSecrets {
		spec.ImagePullSecrets = append(spec.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
	return spec
}

func (s Spec) container() corev1.Container {
	mounts := []corev1.VolumeMount{
		{Name: "bin", MountPath: naming.BinPath, ReadOnly: true},
		{Name: workVolume, MountPath: naming.WorkPath},
		{Name: "config", MountPath: naming.ConfigPath, ReadOnly: true},
	}
	if s.PlanKey != "" {
		mounts = append(mounts, corev1.VolumeMount{Name: "key", MountPath: naming.KeyPath, ReadOnly: true})
	}
	if s.ProviderCache != "" {
		mounts = append(mounts, corev1.VolumeMount{Name: cacheVolume, MountPath: naming.CachePath})
	}
	return corev1.Container{
		Name: RunnerContainer, Image: s.Image, ImagePullPolicy: s.PullPolicy,
		Command: []string{runnerPath}, Args: s.Args,
		Env: slices.Concat([]corev1.EnvVar{
			fromField(runflag.JobUID.Env(), "metadata.labels['batch.kubernetes.io/controller-uid']"),
			fromField(envNamespace, "metadata.namespace"),
			fromField(envPod, "metadata.name"),
		}, s.Env),
		EnvFrom: s.EnvFrom, Resources: *s.Resources.DeepCopy(), VolumeMounts: mounts, SecurityContext: restricted(),
		// The log of the container must never pass for a result.
		TerminationMessagePolicy: corev1.TerminationMessageReadFile,
	}
}

// restricted returns the settings that the restricted Pod Security Standard requires of a
// container, and a read-only root file system.
func restricted() *corev1.SecurityContext {
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false),
		ReadOnlyRootFilesystem:   new(true),
		Capabilities:             &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

func fromField(name, path string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}}
}

func (s Spec) volumes() []corev1.Volume {
	empty := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	volumes := []corev1.Volume{{Name: "bin", VolumeSource: empty}, {Name: workVolume, VolumeSource: empty}, {Name: "config", VolumeSource: s.config()}}
	if s.PlanKey != "" {
		key := corev1.SecretVolumeSource{
			SecretName: s.PlanKey, DefaultMode: new(int32(0o440)), Items: []corev1.KeyToPath{{Key: KeyFile, Path: KeyFile}},
		}
		volumes = append(volumes, corev1.Volume{Name: "key", Secret: &key})
	}
	if s.ProviderCache != "" {
		source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: s.ProviderCache}}
		volumes = append(volumes, corev1.Volume{Name: cacheVolume, VolumeSource: source})
	}
	return volumes
}

// config returns the volume with the root module's files and, for a restore, with the chunks of the backup in the
// directory restore. The backup's own Secrets are mounted, because their chunks together may be too large to copy into
// one Secret.
func (s Spec) config() corev1.VolumeSource {
	var sources []corev1.VolumeProjection
	for _, name := range s.Root {
		sources = append(sources, secretFile(name))
	}
	for i, name := range s.Backup {
		sources = append(sources, secretFile(name, corev1.KeyToPath{Key: "tfstate", Path: "restore/" + strconv.Itoa(i)}))
	}
	return corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: sources, DefaultMode: new(int32(0o440))}}
}

func secretFile(name string, items ...corev1.KeyToPath) corev1.VolumeProjection {
	return corev1.VolumeProjection{Secret: &corev1.SecretProjection{Name: name, Items: items}}
}

const (
	tempVolume = "captf-tmp"
	tempPath   = "/tmp"
)

// AddTemp gives the runner a writable /tmp, where modules commonly write their archives. Call it after [Patch] and
// [Adjust], which may have mounted a /tmp of their own. The further arguments are paths in the image that the run
// needs. If one of them is below /tmp, nothing is mounted, because the mount would hide it.
func AddTemp(job *batchv1.Job, needed ...string) {
	pod := &job.Spec.Template.Spec
	runner := runnerOf(pod)
	mounted := slices.ContainsFunc(runner.VolumeMounts, func(m corev1.VolumeMount) bool { return path.Clean(m.MountPath) == tempPath })
	if mounted || slices.ContainsFunc(needed, func(dir string) bool { return strings.HasPrefix(dir+"/", tempPath+"/") }) {
		return
	}
	runner.VolumeMounts = append(runner.VolumeMounts, corev1.VolumeMount{Name: tempVolume, MountPath: tempPath})
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: tempVolume, EmptyDir: &corev1.EmptyDirVolumeSource{}})
}

// AddPodIdentity gives the runner its pod's UID, name and namespace, so that it can refuse to run in a copy of the pod,
// as the restore of a cluster creates. Use it only for a Job that the launcher creates itself: whoever is given a
// manifest may create that Job as often as they like.
func AddPodIdentity(job *batchv1.Job) {
	runner := runnerOf(&job.Spec.Template.Spec)
	runner.Env = append(runner.Env,
		fromField(original.EnvPodUID, "metadata.uid"),
		fromField(original.EnvPodName, "metadata.name"),
		fromField(original.EnvPodNamespace, "metadata.namespace"))
}

func runnerOf(pod *corev1.PodSpec) *corev1.Container {
	return &pod.Containers[slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == RunnerContainer })]
}
