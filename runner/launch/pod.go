package launch

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/runner/naming"
)

// Environment variables of the runner's container that are set through the downward API.
const (
	envNamespace = "KUBE_NAMESPACE"
	envPod       = "POD_NAME"
)

// podAnnotations keeps the cluster autoscaler and Karpenter from interrupting a change to save a node.
func (o Order) podAnnotations() map[string]string {
	if !o.Desired.writes() {
		return nil
	}
	return map[string]string{"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"}
}

func (o Order) pod(args []string) corev1.PodSpec {
	t := o.Template
	spec := corev1.PodSpec{
		RestartPolicy:                 corev1.RestartPolicyNever,
		TerminationGracePeriodSeconds: new(seconds(t.Grace)),
		ServiceAccountName:            t.ServiceAccount,
		EnableServiceLinks:            new(false),
		SecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(DefaultUser)), RunAsGroup: new(int64(DefaultUser)), FSGroup: new(int64(DefaultUser)),
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		Volumes: o.volumes(),
		InitContainers: []corev1.Container{{
			Name: "copy", Image: t.RunnerImage, ImagePullPolicy: t.PullPolicy, Args: []string{"copy", runnerPath},
			Resources:       *t.Resources.DeepCopy(), // free: a pod is charged for the larger of the two containers
			SecurityContext: restricted(), VolumeMounts: []corev1.VolumeMount{{Name: "bin", MountPath: naming.BinPath}},
		}},
		Containers: []corev1.Container{o.container(args)},
	}
	if t.ProviderCache != "" { // or the kubelet changes the group of every file in it, for every pod
		spec.SecurityContext.FSGroupChangePolicy = new(corev1.FSGroupChangeOnRootMismatch)
	}
	for _, name := range t.PullSecrets {
		spec.ImagePullSecrets = append(spec.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
	return spec
}

func (o Order) container(args []string) corev1.Container {
	t := o.Template
	mounts := []corev1.VolumeMount{
		{Name: "bin", MountPath: naming.BinPath, ReadOnly: true},
		{Name: workVolume, MountPath: naming.WorkPath},
		{Name: "config", MountPath: naming.ConfigPath, ReadOnly: true},
	}
	if o.needsPlanKey() {
		mounts = append(mounts, corev1.VolumeMount{Name: "key", MountPath: naming.KeyPath, ReadOnly: true})
	}
	if t.ProviderCache != "" {
		mounts = append(mounts, corev1.VolumeMount{Name: cacheVolume, MountPath: naming.CachePath})
	}
	return corev1.Container{
		Name: RunnerContainer, Image: t.Image, ImagePullPolicy: t.PullPolicy,
		Command: []string{runnerPath}, Args: args,
		Env: slices.Concat([]corev1.EnvVar{
			fromField(runflag.JobUID.Env(), "metadata.labels['batch.kubernetes.io/controller-uid']"),
			fromField(envNamespace, "metadata.namespace"),
			fromField(envPod, "metadata.name"),
		}, o.checkpoint(), o.ownBackend(), t.Env),
		EnvFrom: t.EnvFrom, Resources: t.Resources, VolumeMounts: mounts, SecurityContext: restricted(),
		// The log of the container must never pass for a result.
		TerminationMessagePolicy: corev1.TerminationMessageReadFile,
	}
}

// checkpoint sets --checkpoint by its variable, which an older runner ignores.
func (o Order) checkpoint() []corev1.EnvVar {
	if o.Desired.Op != naming.Apply {
		return nil
	}
	return []corev1.EnvVar{{Name: runflag.Checkpoint.Env(), Value: strconv.FormatBool(!o.Template.NoCheckpoint)}}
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

func (o Order) volumes() []corev1.Volume {
	empty := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	volumes := []corev1.Volume{{Name: "bin", VolumeSource: empty}, {Name: workVolume, VolumeSource: empty}, {Name: "config", VolumeSource: o.config()}}
	if o.needsPlanKey() {
		key := corev1.SecretVolumeSource{
			SecretName: o.Template.PlanKey, DefaultMode: new(int32(0o440)), Items: []corev1.KeyToPath{{Key: keyFile, Path: keyFile}},
		}
		volumes = append(volumes, corev1.Volume{Name: "key", VolumeSource: corev1.VolumeSource{Secret: &key}})
	}
	if claim := o.Template.ProviderCache; claim != "" {
		source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}
		volumes = append(volumes, corev1.Volume{Name: cacheVolume, VolumeSource: source})
	}
	return volumes
}

// config mounts the rendered root and, for a restore, the chunks of the backup in a directory. The
// chunks are not copied, because together they may be larger than a Secret.
func (o Order) config() corev1.VolumeSource {
	sources := []corev1.VolumeProjection{secretFile(configName(o.Name))}
	for part := 1; part < o.ConfigParts; part++ {
		sources = append(sources, secretFile(naming.Part(configName(o.Name), part)))
	}
	if o.Desired.Op == naming.Restore {
		for i, name := range o.Chunks {
			sources = append(sources, secretFile(name, corev1.KeyToPath{Key: "tfstate", Path: "restore/" + strconv.Itoa(i)}))
		}
	}
	return corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: sources, DefaultMode: new(int32(0o440))}}
}

func secretFile(name string, items ...corev1.KeyToPath) corev1.VolumeProjection {
	return corev1.VolumeProjection{Secret: &corev1.SecretProjection{LocalObjectReference: corev1.LocalObjectReference{Name: name}, Items: items}}
}
