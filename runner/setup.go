package runner

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/pod"
	"github.com/captf/captf-runner/runner/internal/preparing/providercache"
	"github.com/captf/captf-runner/runner/internal/preparing/source"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/recovery"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/helm"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/recovery/wait"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/reporting/logtail"
	"github.com/captf/captf-runner/runner/internal/reporting/report"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/state/ownbackend"
	"github.com/captf/captf-runner/runner/internal/state/rescue"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// setup has the parts of a run, as far as they are prepared. It never leaves this package.
type setup struct {
	host        Host
	steps       *step.Runner
	runtime     command.Runtime // set by wire, unless a test stands in for the runtime
	controller  controller
	workdir     string // the one that was asked for; dir may be a temporary one
	dir         *workdir.Dir
	source      *source.Source
	root        *input.Root
	settings    *backend.Settings
	namedByRoot bool // the flags alone would name another state, or none
	selection   selection
	dropRule    passenv.Rule
	backend     backend.Backend
	own         *ownbackend.Run // nil unless the root keeps its own backend
	plain       plainJob
	providers   providercache.Shared
	terragrunt  input.TerragruntUse
	staleLock   string
	rescueDir   string
	outputsFile string
	recorder    recorder.Recorder
	recovery    recovery.Recovery
	resumption  resume.Tracker
	waits       wait.Waiter
	places      rescue.Places
	reviews     operation.Reviews
	handover    operation.HandoverStore
	cluster     helm.Cluster
	getObject   wait.GetObject
	attachments *kubernetes.Attachments // nil outside a Job
	request     operation.Request
	tail        *logtail.Tail // nil without KeepLog
	keepsLog    bool
	closers     []func()

	// These are set by wire.
	inJob     bool
	locks     *locking.Tracker
	lockProxy *locking.Proxy // nil unless the root keeps its own backend
	saver     *rescue.Saver
	operation *operation.Operation
}

// controller does the work before and after a run. For a Job, most of that happens outside the pod.
type controller interface {
	// State names the state in messages, as far as it is known.
	State() string
	// Recovered is called once the stale lock is released and the states of earlier runs are pushed.
	Recovered(context.Context) error
	// Doubt returns an error if the run must stop because it may not do what its environment meant.
	Doubt(error) error
	// Conclude calls end with the error of the run, and then [report.Report.Finish].
	Conclude(err error, end func(error) error) (*result.Result, error)
}

func newSetup(ctx context.Context, o Options, host Host) *setup {
	s := &setup{settings: &backend.Settings{}, backend: backend.Opaque{}, staleLock: o.ForceUnlock, plain: plainJob{process: pod.Self()}}
	if host.Out == nil {
		host.Out = io.Discard
	}
	if host.Stop == nil {
		host.Stop = runtime.NewStop(cmp.Or(o.StopTimeout, DefaultStopTimeout))
		forget := context.AfterFunc(ctx, func() { host.Stop.Request(context.Cause(ctx)) })
		s.onClose(func() { forget() })
	}
	if o.Deadline > 0 { // in case nothing else enforces it
		timer := time.AfterFunc(o.Deadline, func() { host.Stop.Request(failure.ErrDeadline) })
		s.onClose(func() { timer.Stop() })
	}
	con := s.newConsole(o, host)
	rep := report.New(result.Result{
		Op: string(o.Op), Targeted: o.Scope.Targeted(), Image: result.Image{Ref: o.Image}, Runtime: result.Runtime{Command: o.Bin},
	}, con, host.Stop)
	s.onClose(rep.Close)
	s.host = host
	s.controller = job{s}
	s.steps = &step.Runner{Console: con, Report: rep, Stop: host.Stop, Budget: &timeout.LockBudget{Total: o.LockTimeout, OnUse: rep.Waited}}
	return s
}

func (s *setup) onClose(f func()) { s.closers = append(s.closers, f) }

// close stops and closes everything that was started or opened, the last first.
func (s *setup) close() {
	for _, f := range slices.Backward(s.closers) {
		f()
	}
}

// useJournal sets where the journal is. flags name it for captf state recover.
func (s *setup) useJournal(store journal.Store, flags ...string) {
	s.recorder.Journal = &journal.Handle{Store: store}
	s.recovery.NameJournal(flags...)
}

// useJournalFile keeps the journal in a file, and the approvals beside it.
func (s *setup) useJournalFile(path string) {
	s.useJournal(journal.File(path), "--file", path)
	s.resumption.ApprovalStores = resume.InFiles(strings.TrimSuffix(path, ".journal"))
}

// stack returns a unique name for the run's state, after init. Two objects may name the same backend of their own.
func (s *setup) stack() string {
	location := s.settings.Fingerprint(s.dir.Configured(), s.steps.Getenv)
	if s.own == nil {
		return location
	}
	return location + " " + s.own.Cluster.Namespace() + "/" + s.own.Place.Values["secret_suffix"]
}

// checkCluster follows init, which installs the providers.
func (s *setup) checkCluster(context.Context) error {
	if err := s.root.CheckCluster(); err != nil && s.request.StartsProviders() {
		return s.controller.Doubt(err)
	}
	return nil
}
