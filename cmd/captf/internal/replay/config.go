package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrNoRoot means that the Secret with the Job's root is gone.
var ErrNoRoot = errors.New("its root is no longer kept, because it may hold credentials or was deleted with the state: launch a plan with the same inputs and --keep-root, and debug that")

// captfPrefix starts the labels that the controller of CAPTF, the Cluster API provider, puts on its Jobs. A launcher
// sets some of them too, but never the label "op".
const captfPrefix = "captf.infrastructure.cluster.x-k8s.io/"

// captfCall is the name of the module block in the root modules that CAPTF's controller generates.
const captfCall = "role"

func (r *Replay) isOfCAPTF() bool { return r.job.Labels[captfPrefix+"op"] != "" }

// findConfig checks that the Secret with the Job's generated or uploaded root module still exists, and returns
// [ErrNoRoot] if not. For a Job of CAPTF's controller, it falls back to the root module of the last apply.
func (r *Replay) findConfig(ctx context.Context) error {
	i := slices.IndexFunc(r.runner.VolumeMounts, func(m corev1.VolumeMount) bool { return path.Clean(m.MountPath) == naming.ConfigPath })
	if i < 0 || r.options.Folders[naming.ConfigPath] != "" {
		return nil
	}
	volume := r.volume(r.runner.VolumeMounts[i].Name)
	err := r.readVolume(ctx, *volume, r.noteModule)
	switch {
	case !absent.Is(err):
		return err
	case !r.isOfCAPTF():
		return ErrNoRoot
	}
	lasting := inputsSecret(r.job.ObjectMeta)
	volume.VolumeSource = corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: lasting}}
	if err := r.readVolume(ctx, *volume, r.noteModule); err != nil {
		return fmt.Errorf("CAPTF has deleted its root, and that of the last apply cannot be read: %w", err)
	}
	r.Missing = append(r.Missing, "the Job's own root, which CAPTF has deleted: the root is that of the last apply, from the Secret "+lasting)
	return nil
}

// noteModule checks whether a file is the main.tf.json that a launcher or CAPTF's controller has generated. If so, it
// records the name of the module block, and the path of the called module in the image.
func (r *Replay) noteModule(file string, content []byte) {
	var root struct {
		Module map[string]struct{ Source string }
	}
	if file != "main.tf.json" || json.Unmarshal(content, &root) != nil {
		return
	}
	if source := root.Module[naming.ModuleCall].Source; path.IsAbs(source) {
		r.call, r.module = naming.ModuleCall, path.Clean(source)
	}
	if source := root.Module[captfCall].Source; path.Dir(source) == "../.." {
		r.call, r.module = captfCall, path.Join(r.workPath(), runflag.TopFolder, source)
	}
}

// inputsSecret returns the name of the Secret in which CAPTF's controller keeps the root module of the last apply that
// it has started for the Job's owner.
func inputsSecret(job metav1.ObjectMeta) string {
	object := history.OwnerOf(job)
	for _, owner := range job.OwnerReferences {
		if owner.Kind == string(object.Kind) { // the label has only the hash of a long name
			object.Name = owner.Name
		}
	}
	return "captf-inputs-" + object.Kind.Short() + "-" + object.Name
}
