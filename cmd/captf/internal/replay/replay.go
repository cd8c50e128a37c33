// Package replay turns the Job of a run into files and a docker command that repeats it as a plan.
package replay

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrNoRoot means that the Secret with the Job's root is gone.
var ErrNoRoot = errors.New("its root is no longer kept, because it may hold credentials or was deleted with the state: launch a plan with the same inputs and --keep-root, and debug that")

// Names in the folder, beside one for each volume. A volume's name has no dot.
const (
	envFile    = "job.env"
	accessDir  = "access.d" // mounted at accessPath
	accessPath = "/captf/access"

	accountDir  = "account.d" // mounted at accountPath
	accountPath = "/var/run/secrets/kubernetes.io/serviceaccount"
)

// Replay is what the pod of a Job was given.
type Replay struct {
	// Missing names what the pod had and the replay has not.
	Missing []string
	// Omitted names the flags that are left out on purpose, because they belong to the Job's own run.
	Omitted []string

	api     typedv1.CoreV1Interface
	job     *batchv1.Job
	flags   []string          // the arguments that are repeated
	files   map[string][]byte // by their path in the folder
	volumes map[string]bool   // those that have a folder
	public  map[string]string // the variables whose values anyone can read in the Job
	service map[string]string // the variables by which a pod finds the API server, or nil if the replay has none
}

// Gather reads what a Job refers to. cluster says how this machine reaches the API server.
func Gather(ctx context.Context, api typedv1.CoreV1Interface, cluster *rest.Config, job *batchv1.Job) (*Replay, error) {
	r := &Replay{api: api, job: job, volumes: map[string]bool{}, public: map[string]string{},
		files: map[string][]byte{accessDir + "/plan-key": []byte(rand.Text() + rand.Text())}}
	r.flags = r.inputs(slices.Concat(r.runner().Command, r.runner().Args))
	for _, mount := range r.runner().VolumeMounts {
		err := r.gatherVolume(ctx, mount.Name)
		if absent.Is(err) && mount.MountPath == naming.ConfigPath {
			return nil, ErrNoRoot
		}
		if err != nil {
			return nil, fmt.Errorf("volume %s: %w", mount.Name, err)
		}
	}
	if err := r.gatherAccess(ctx, rest.CopyConfig(cluster)); err != nil {
		return nil, fmt.Errorf("access to the state: %w", err)
	}
	if err := r.gatherEnv(ctx); err != nil {
		return nil, fmt.Errorf("environment: %w", err)
	}
	return r, nil
}

func (r *Replay) pod() *corev1.PodSpec      { return &r.job.Spec.Template.Spec }
func (r *Replay) runner() *corev1.Container { return &r.pod().Containers[0] }

// Write writes the files into dir, for this user alone.
func (r *Replay) Write(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for name := range r.volumes {
		err = cmp.Or(err, root.Mkdir(name, 0o700))
	}
	for name, content := range r.files {
		err = cmp.Or(err, root.MkdirAll(path.Dir(name), 0o700), root.WriteFile(name, content, 0o600))
	}
	return err
}
