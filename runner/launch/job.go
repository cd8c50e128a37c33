package launch

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/internal/statecmd"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// The name of the runner's container, and names in it. Most paths are in package naming.
const (
	RunnerContainer = "runner" // name of the container that runs captf-runner
	runnerPath      = naming.BinPath + "/captf-runner"
	keyFile         = "key"
	workVolume      = "work"
	cacheVolume     = "provider-cache"
)

// Order describes a Job to create.
type Order struct {
	Object    naming.Object
	Reference corev1.ObjectReference
	Desired   Desired
	Template  Template
	// Name is the name of the Job, as returned by naming.JobName.
	Name string
	// ForceUnlock is the ID of a stale lock that the Job has to release, empty if there is none.
	ForceUnlock string
	// LockVersion is the lock.Lock.Version at the time of the order.
	LockVersion string
	// StateVersion is the chunks.Set.Version at the time of the order.
	StateVersion string
	// BaseHash is the inputs hash of the state that an apply starts from, or that a restore brings back.
	BaseHash string
	// Chunks names the Secrets to restore, in order. Resources is the number of managed resources
	// in them.
	Chunks    []string
	Resources int
	// ConfigParts is the number of Secrets that the object's files take up. 0 means one.
	ConfigParts int
}

// NewJob builds a Job. It returns the error of [Template.Validate] or of naming.Object.Validate, or
// an error if the order is incomplete, the name is not that of a Job of the object, or
// Template.Patch or Template.Adjust changed something that it must not.
func NewJob(o Order) (*batchv1.Job, error) {
	o.Template = o.Template.Defaulted()
	job, err := o.job()
	if err == nil {
		err = o.Template.patch(job)
	}
	if err == nil {
		err = o.Template.adjust(job)
	}
	if err != nil {
		return nil, fmt.Errorf("job %s: %w", o.Name, err)
	}
	return job, nil
}

func (o Order) job() (*batchv1.Job, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	return o.build()
}

func (o Order) build() (*batchv1.Job, error) {
	owned, err := labels(o.Object)
	if err != nil {
		return nil, err
	}
	owned[LabelOp] = string(o.Desired.Op)
	args, err := o.args()
	if err != nil {
		return nil, err
	}
	return &batchv1.Job{
		TypeMeta: metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"},
		ObjectMeta: metav1.ObjectMeta{
			Name: o.Name, Namespace: o.Object.Namespace, Labels: owned,
			Annotations: o.annotations(), OwnerReferences: o.owners(),
		},
		Spec: batchv1.JobSpec{
			BackoffLimit:          new(int32(0)),
			ActiveDeadlineSeconds: new(seconds(o.Template.Deadline)),
			PodFailurePolicy:      podFailurePolicy(),
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: maps.Clone(owned), Annotations: o.podAnnotations()}, // a copy: Adjust may change it
				Spec:       o.pod(args),
			},
		},
	}, nil
}

func (o Order) validate() error {
	if err := o.Template.Validate(); err != nil {
		return err
	}
	if err := o.Desired.Scope.Validate(o.Desired.Op); err != nil {
		return err
	}
	if _, err := statecmd.Of(o.Desired.Op, o.Desired.Scope); err != nil {
		return err
	}
	if o.Desired.Op == naming.Restore && len(o.Chunks) == 0 {
		return fmt.Errorf("restore has no backup")
	}
	if _, ok := naming.ParseJob(o.Object, o.Name); !ok {
		return fmt.Errorf("it is not the name of a Job of %s", o.Object)
	}
	return nil
}

func (o Order) annotations() map[string]string {
	all := map[string]string{AnnotationLockVersion: o.LockVersion}
	longName := ""
	if label, err := naming.LabelValue(o.Object.Name); err == nil && label != o.Object.Name {
		longName = o.Object.Name
	}
	for key, value := range map[string]string{
		AnnotationOwnerName:    longName,
		AnnotationInputsHash:   o.Desired.InputsHash,
		AnnotationTick:         o.Desired.Tick,
		AnnotationScope:        scopeMark(o.Desired.Scope),
		AnnotationApproval:     o.Desired.Approval.mark(),
		AnnotationForceUnlock:  o.ForceUnlock,
		AnnotationStateVersion: o.StateVersion,
		AnnotationBaseHash:     o.BaseHash,
	} {
		if value != "" {
			all[key] = value
		}
	}
	return all
}

// mark returns the approval as it is recorded on a Job, empty if there is none.
func (a Approval) mark() string {
	if a == (Approval{}) {
		return ""
	}
	text, _ := json.Marshal(a) // cannot fail for strings and a bool
	return string(text)
}

func (o Order) owners() []metav1.OwnerReference {
	ref := o.Reference
	if ref.UID == "" {
		return nil
	}
	return []metav1.OwnerReference{{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, UID: ref.UID, Controller: new(true)}}
}

// podFailurePolicy makes the Job's condition preserve why the pod failed, since the pod may be gone
// when someone looks. An exit code of the runner takes precedence over a disruption: an error of a
// provider during a drain is still a failure.
func podFailurePolicy() *batchv1.PodFailurePolicy {
	code := func(codes ...int32) batchv1.PodFailurePolicyRule {
		return batchv1.PodFailurePolicyRule{
			Action: batchv1.PodFailurePolicyActionFailJob,
			OnExitCodes: &batchv1.PodFailurePolicyOnExitCodesRequirement{
				ContainerName: new(RunnerContainer), Operator: batchv1.PodFailurePolicyOnExitCodesOpIn, Values: codes,
			},
		}
	}
	return &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{
		code(result.ExitFailed, result.ExitUsage, result.ExitPerson),
		code(result.ExitRetry),
		{
			Action: batchv1.PodFailurePolicyActionFailJob,
			OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{
				{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue},
			},
		},
	}}
}

// args returns the arguments of captf-runner. Kubernetes expands $(NAME) and $$ in arguments, so every
// value is escaped.
func (o Order) args() ([]string, error) {
	backend, err := naming.BackendConfig(o.Object)
	if err != nil {
		return nil, err
	}
	t, d := o.Template, o.Desired
	args := []string{"run", runflag.Op.Arg(string(d.Op))}
	add := func(flag runflag.Flag, values ...string) {
		for _, value := range values {
			if value != "" {
				args = append(args, flag.Arg(escape(value)))
			}
		}
	}
	add(runflag.BackendConfig, backend...)
	add(runflag.LockTimeout, fmt.Sprintf("%ds", seconds(*t.LockTimeout)))
	add(runflag.Deadline, fmt.Sprintf("%ds", seconds(t.Deadline)))
	add(runflag.StopTimeout, fmt.Sprintf("%ds", seconds(t.Grace-stopMargin)))
	add(runflag.ForceUnlock, o.ForceUnlock)
	add(runflag.InputsHash, d.InputsHash)
	add(runflag.Image, t.Image)
	add(runflag.JobName, o.Name)
	if t.uploaded() {
		t.Root = naming.ConfigPath + "/" + t.Root
	}
	add(runflag.Source, t.Root)
	add(runflag.Module, t.Module)
	for _, file := range t.VarFiles {
		add(runflag.VarFile, naming.ConfigPath+"/"+file)
		if name, single := runflag.VariableOf(file); single && strings.HasSuffix(file, hiddenExt) {
			add(runflag.HideVar, name) // an older runner refuses the flag, and so prints no value
		}
	}
	add(runflag.Var, t.Vars...)
	add(runflag.PassEnv, t.PassEnv...)
	if t.CLIConfig != "" {
		add(runflag.CLIConfig, naming.ConfigPath+"/"+t.CLIConfig)
	}
	if t.ProviderCache != "" {
		add(runflag.ProviderCache, naming.CachePath)
	}
	if t.Parallelism > 0 {
		add(runflag.Parallelism, strconv.Itoa(t.Parallelism))
	}
	if t.StopOnUnknown && (d.Op == naming.Apply || d.Op == naming.Destroy) {
		add(runflag.OnUnknown, naming.OnUnknownStop)
	}
	if s := d.Scope; s != nil {
		add(runflag.Target, s.Targets...)
		add(runflag.Replace, s.Replace...)
		if s.SkipRefresh {
			add(runflag.Refresh, "false")
		}
	}
	args = append(args, o.eventObject())
	return append(args, o.opArgs()...), nil
}

func escape(value string) string { return strings.ReplaceAll(value, "$", "$$") }

func (o Order) opArgs() []string {
	var args []string
	switch d := o.Desired; {
	case d.Op == naming.Restore:
		args = append(args, runflag.RestoreChunks.Arg(strconv.Itoa(len(o.Chunks))), runflag.RestoreResources.Arg(strconv.Itoa(o.Resources)))
	case d.Op == naming.Exec:
		args = append(args, runflag.BackedUp.String(), "--")
		for _, arg := range d.Scope.Command {
			args = append(args, escape(arg))
		}
	case d.Op == naming.Plan && d.AttachPlanJSON:
		args = append(args, runflag.AttachPlanJSON.String())
	case d.Op == naming.Apply && d.Approval.GuardDeletes:
		args = append(args, runflag.GuardDeletes.String(), runflag.AllowDeletesHash.Arg(d.Approval.AllowDeletesHash))
	}
	if a := o.Desired.Approval; o.approvable() {
		if a.ExpectPlan != "" {
			args = append(args, runflag.ExpectPlan.Arg(a.ExpectPlan))
		}
		if a.Await > 0 { // not as a variable, which an older runner would ignore and then not ask
			args = append(args, runflag.AwaitApproval.Arg(fmt.Sprintf("%ds", max(seconds(a.Await), 1))))
		}
	}
	if s := o.Desired.Scope; s != nil && s.Destroy {
		args = append(args, runflag.Destroy.String())
	}
	if o.needsPlanKey() {
		args = append(args, runflag.PlanKeyFile.Arg(naming.KeyPath+"/"+keyFile))
	}
	return args
}

// needsPlanKey reports whether the run computes or compares a plan hash.
func (o Order) needsPlanKey() bool {
	a := o.Desired.Approval
	return o.Desired.Op == naming.Plan || o.approvable() && (a.ExpectPlan != "" || a.Await > 0)
}

func (o Order) approvable() bool {
	return o.Desired.Op == naming.Apply || o.Desired.Op == naming.Destroy
}

// eventObject returns the flag that makes the runner send its events about the object, or about the
// Job if the object does not exist in the API server.
func (o Order) eventObject() string {
	ref := o.Reference
	if ref.UID == "" {
		return runflag.EventObject.Arg("batch/v1/Job/" + o.Object.Namespace + "/" + o.Name + "/$(" + runflag.JobUID.Env() + ")")
	}
	return runflag.EventObject.Arg(fmt.Sprintf("%s/%s/%s/%s/%s", ref.APIVersion, ref.Kind, o.Object.Namespace, ref.Name, ref.UID))
}
