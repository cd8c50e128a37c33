// Package replay gives captf-runner debug the inputs of a Job: in a folder with a script for docker, or in a pod that waits.
package replay

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/options/runflag"
)

// Names in the folder, and where the container has them.
const (
	Script     = "run"
	envFile    = "job.env"
	usersFile  = "passwd"
	workDir    = "work"
	volumesDir = "volumes"

	accessDir  = "access"
	accessPath = "/captf/access"

	accountDir  = "account"
	accountPath = "/var/run/secrets/kubernetes.io/serviceaccount"

	runnerDir  = "runner" // for a runner from another image
	runnerPath = "/captf/debug"
)

// Options has what a person adds to a Job.
type Options struct {
	RunnerImage string
	Folders     map[string]string // absolute paths on this machine, by their paths in the container
	Flags       []string          // of the runner
	Keep        []string          // the containers that a [Waiting] pod runs too
	Pod         *corev1.Pod       // if there is no Job; what stands for that has only the pod's metadata
}

// AddFolder takes FOLDER:PATH.
func (o Options) AddFolder(text string) error {
	folder, at, _ := strings.Cut(text, ":")
	if !path.IsAbs(at) || strings.Contains(at, ":") {
		return errors.New("want FOLDER:PATH, with an absolute PATH in the container")
	}
	_, missing := os.Stat(folder) // docker would create it
	folder, err := filepath.Abs(folder)
	o.Folders[path.Clean(at)] = folder
	return cmp.Or(missing, err)
}

// Replay is what the pod of a Job was given.
type Replay struct {
	// Missing names what the pod had and the replay has not.
	Missing []string
	// Failure is the error of the Job's run, if it is known to have one.
	Failure string

	options Options
	inPod   bool // it is for [InPod]
	api     typedv1.CoreV1Interface
	job     *batchv1.Job
	pod     corev1.Pod // the Job's last one, or one made from its template
	runner  call
	copier  *call // nil if the runner is in the Job's own image

	env     map[string]string
	public  map[string]string // the variables whose values are from no Secret
	service map[string]string // the variables by which a pod finds the API server, or nil if the replay has none
	flags   []string          // all of the runner's, each as one word
	// hasSecretFlag is true if an input among flags has the value of a variable that is not public.
	hasSecretFlag bool
	hasSecretRoot bool     // the same for --root
	pinnedRoot    string   // at the commit that the Job had, if it is from git
	module        string   // the absolute path of the module that a rendered root calls, or ""
	call          string   // the name of that call
	inputs        []string // the flags in the script

	files    map[string][]byte // by their path in the folder
	folders  []string          // they exist even without files
	programs map[string]bool   // the files that may be run
	mounts   map[string]mount  // by their path in the container
}

func newReplay(api typedv1.CoreV1Interface, job *batchv1.Job, options Options) *Replay {
	return &Replay{
		options: options, api: api, job: job, env: map[string]string{}, public: map[string]string{},
		files:   map[string][]byte{accessDir + "/plan-key": []byte(rand.Text() + rand.Text()), usersFile: nil},
		folders: []string{workDir, runnerDir}, programs: map[string]bool{Script: true}, mounts: map[string]mount{},
	}
}

// readJob finds the runner, and what it was told.
func (r *Replay) readJob(ctx context.Context) error {
	if err := r.findPod(ctx); err != nil {
		return err
	}
	if err := r.findRunner(); err != nil {
		return err
	}
	if err := r.gatherEnv(ctx); err != nil {
		return fmt.Errorf("environment: %w", err)
	}
	r.readFlags()
	return cmp.Or(r.gatherOutcome(ctx), r.findConfig(ctx))
}

// Gather reads what a Job refers to. cluster says how this machine reaches the API server.
func Gather(ctx context.Context, api typedv1.CoreV1Interface, cluster *rest.Config, job *batchv1.Job, options Options) (*Replay, error) {
	r := newReplay(api, job, options)
	if err := r.readJob(ctx); err != nil {
		return nil, err
	}
	if err := r.gatherVolumes(ctx); err != nil {
		return nil, err
	}
	if err := r.gatherAccess(ctx, rest.CopyConfig(cluster)); err != nil {
		return nil, fmt.Errorf("access to the state: %w", err)
	}
	r.addMountPoints()
	r.inputs = r.selectInputs()
	private := runflag.Private{Env: r.addEnvFile()}
	if r.hasSecretFlag { // they stay together, because their order counts
		private.Flags, r.inputs = r.inputs, nil
	}
	r.files[accessDir+privateFile], _ = json.Marshal(private) // cannot fail for strings
	return r, nil
}

// Write writes the files into dir, which is an absolute path, for this user alone.
func (r *Replay) Write(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, name := range r.folders {
		err = cmp.Or(err, root.MkdirAll(name, 0o700))
	}
	r.files[Script] = []byte(r.script(dir))
	for name, content := range r.files {
		mode := os.FileMode(0o600)
		if r.programs[name] {
			mode = 0o700
		}
		err = cmp.Or(err, root.MkdirAll(path.Dir(name), 0o700), root.WriteFile(name, content, mode))
	}
	return err
}
