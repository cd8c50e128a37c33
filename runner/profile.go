package runner

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// starter is who has started a run.
type starter int

const (
	byUser       starter = iota // in a Job of their own, with docker run, or in a shell
	byLauncher                  // captf launch, or a controller
	byCAPTF                     // whose Job's name is not known to be a launcher's
	locally                     // with --local
	forDebugging                // by Debug
)

// profile answers each question that depends on the kind of a run. TestProfiles shows how the kinds differ, and why.
type profile struct {
	starter starter
	inPod   bool
	owner   metav1.OwnerReference // the Job that owns what the run stores about itself; it has no name if there is none
	pod     original.Pod          // it has no UID unless a launcher wants copies of it refused

	dropRule      passenv.Rule // for the variables that the runtime does not get
	refusesDoubt  bool         // a provider that may work on another cluster is an error, and not a warning
	checksMounted bool         // the workspace and the last init of the root's own folder count
	checksHome    bool         // what the runtime misses of the real home may stop the run, and is not only a warning
	checksResume  bool         // it looks at what an earlier pod of its Job was cut off in
	masksAsCAPTF  bool         // it hides long variables of the environment, but neither plain outputs nor a script's short lines
	terragrunt    input.TerragruntUse

	writesResult, keepsEdits bool
	takesTurns, keepsAsking  bool
	checkpoints              recorder.Checkpoints
	relays                   bool // it serves the state to the runtime, if it has checkpoints
	copiesOutputs            bool // of an encrypted state
	alwaysHashes, prefixP2   bool // as in operation.Request
	needsPlanKey             bool // from a file

	marksNoChanges, offersNextPlan bool // as in operation.Request
	stopsOnSought, trustsTags      bool // likewise
	checkMustSave                  bool // likewise
	namesDeletes                   bool // as in operation.Approval
	dropsApprovals                 bool // after a successful destroy, if the state has CAPTF's labels
}

// profileOf is the only place that infers what kind of run this is.
func profileOf(o Options, environ []string, pid int) profile {
	getenv := func(name string) string { return input.Getenv(environ, name) }
	isLaunched, isCAPTF := jobmark.IsLaunched(o.JobName), o.Dialect == result.CAPTF
	isUnalterable := isLaunched || isCAPTF // nobody can change the Job that deletes an object, so it must not get stuck
	namesJob := o.JobName != ""
	hasManager := isCAPTF && !o.Local // with --runner-events=false, it names no Job
	changes := o.Op == naming.Apply || o.Op == naming.Destroy
	_, _, isArchive := runflag.CutArchive(o.Root)
	isInJobsSecret := o.Root == "" && namesJob

	p := profile{
		inPod:         getenv("KUBERNETES_SERVICE_HOST") != "",
		checksMounted: changes && !isUnalterable,
		checksHome:    o.Op == naming.Apply && !o.isReviewed() && !isCAPTF,
		masksAsCAPTF:  isCAPTF,
		terragrunt: input.TerragruntUse{
			Applies:       o.Op == naming.Apply || (o.Op == naming.Plan && !o.Scope.Destroy),
			Stored:        isInJobsSecret || isArchive,
			MayStartEmpty: isInJobsSecret || (isArchive && isUnalterable),
		},
		writesResult:  !o.DryRun && !o.debugs,
		keepsEdits:    o.debugs,
		takesTurns:    o.UnlockStale,
		keepsAsking:   o.KeepAsking || o.UnlockStale || (hasManager && o.Op == naming.Apply),
		copiesOutputs: o.JobUID != "",
		alwaysHashes:  namesJob || hasManager,
		prefixP2:      (namesJob || hasManager) && !o.P3Prefix,
		needsPlanKey:  !o.Local && (o.isReviewed() || (o.Op == naming.Plan && isUnalterable)), // a controller waits for the hash

		marksNoChanges: hasManager,
		offersNextPlan: hasManager,
		stopsOnSought:  hasManager && changes && !o.ContinueOnUnknown,
		trustsTags:     hasManager,
		checkMustSave:  isCAPTF,
		namesDeletes:   hasManager,
		dropsApprovals: hasManager && o.Op == naming.Destroy && !o.Scope.Targeted() && !o.ApproveOnce && o.Stack == "",
	}
	switch {
	case o.debugs:
		p.starter = forDebugging
		p.terragrunt = input.TerragruntUse{} // the Job that it repeats may have been exempt
	case o.Local:
		p.starter = locally
	case isLaunched:
		p.starter = byLauncher
	case isCAPTF:
		p.starter = byCAPTF
	}
	if namesJob {
		p.pod = original.Pod{Name: getenv(original.EnvPodName), UID: types.UID(getenv(original.EnvPodUID)), Job: o.JobName, JobUID: types.UID(o.JobUID)}
	}
	if namesJob && o.JobUID != "" {
		p.owner = metav1.OwnerReference{Name: o.JobName, UID: types.UID(o.JobUID)}
		p.checksResume = o.KeepHandover && changes
	}
	if !isCAPTF { // its contract is to drop such variables
		p.dropRule = passenv.RuleFor(o.Op, &o.Scope, o.isReviewed())
		p.dropRule.OnlyLimits = isLaunched
	}
	p.refusesDoubt = o.Local || p.dropRule.IsStrict()
	switch {
	case o.NoCheckpoint:
		p.checkpoints = recorder.CheckpointsNever
	case o.Checkpoint || o.Stack != "":
		p.checkpoints = recorder.CheckpointsAlways
	}
	// A runtime that outlives a killed runner needs its own backend to save the state. None outlives process 1, and
	// a pod that asks for checkpoints takes that risk.
	p.relays = o.Op == naming.Apply && p.inPod && (pid == 1 || p.checkpoints == recorder.CheckpointsAlways)
	return p
}

var jobHints = failure.Hints{
	Module:     "name your root module with --root; for a rendered root, put the module into the image, or name it with --module",
	Runtime:    "put tofu or terraform into the image, or name it with --bin",
	Init:       "correct the module or its inputs, or the settings of --backend-config",
	Unread:     "copy it out of this pod and restore it, or run again in the same working directory",
	DeadHolder: failure.ForceUnlock,
	DiskFull:   failure.OtherWorkdir,
	LeftLock:   func(id string) string { return "give the next run --force-unlock " + id },
	Whereabouts: func(saved result.Saved, where string) string {
		if saved == result.SavedLost {
			return where + ", which is deleted with this pod: copy it out and restore it, or run again in the same working directory"
		}
		return where + ": restore it"
	},
}

// hints returns the advice for a run that is not local. besideState says that it is in a pod, in the namespace of the state's Secrets.
func (p profile) hints(besideState bool) failure.Hints {
	hints := jobHints
	switch {
	case p.starter == byLauncher: // whoever has launched a Job cannot give flags to its runner
		hints.DeadHolder = "release it with captf lock release"
		hints.DiskFull = "give the pod more ephemeral storage"
		hints.LeftLock = func(string) string { return "the next launch releases it" }
	case p.takesTurns:
		hints.LeftLock = func(string) string { return "the next run releases it once this pod has ended" }
	case besideState && p.starter != byCAPTF:
		hints.DeadHolder += " (and add --unlock-stale for the next time)"
	}
	return hints
}
