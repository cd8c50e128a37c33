// Package location finds the state that a run is meant to use, and keeps the run from starting on another, where it could
// create everything again. It hides from its callers whether that state is in Secrets or in another backend.
//
// With --own-backend, the state is in the backend that the root module declares, and the runner keeps its other data in
// Secrets. The first of those Secrets is then a pointer, which records the state's location.
//
// A run calls these in order: [Location.ReadFlags], [Location.Choose], [Location.Connect] and [Location.Init].
package location

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/runner/internal/backend"
	httpbackend "github.com/captf/captf-runner/runner/internal/backend/http"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// Run holds the facts about the run that a [Location] needs. Most fields are the runner's options of the same name.
type Run struct {
	Op            naming.Op
	DryRun, InPod bool
	InitRetries   int
	Stack         string
	BackendConfig []string
}

// Location is where the state of one run is.
type Location struct {
	Settings *backend.Settings // the settings of the backend that has the state
	Backend  backend.Backend
	// Cluster gives access to the run's Secrets. They include the state, unless the root module keeps its own backend.
	// It is nil if the run has no Secrets, or no access to them.
	Cluster *kubernetes.Backend
	// NoAccess says why Cluster is nil, although the settings name Secrets.
	NoAccess error
	Stack    *backend.Stack // nil without --stack
	// UnderDocker is true if the script of captf debug has started the run, which then only looks like a pod.
	UnderDocker bool

	run       Run
	from      backend.Sources
	steps     *step.Runner
	dir       *workdir.Dir
	beside    *backend.Settings // the settings for the run's Secrets, if the root module keeps its own backend
	proxy     *locking.Proxy    // nil unless the root module keeps its own backend
	lineage   string            // the lineage that the pointer had when the run began; only for an own backend
	selection selection
	selected  string // what the folder or TF_WORKSPACE selected when [Location.ChooseInitialised] was called
}

// New returns a Location that has read nothing yet. Call [Location.ReadFlags] next.
func New(run Run, from backend.Sources, steps *step.Runner) *Location {
	return &Location{Settings: &backend.Settings{}, Backend: backend.Opaque{}, run: run, from: from, steps: steps}
}

// IsOwnBackend reports whether the state is in the root module's own backend, while the run's other data is in Secrets.
func (l *Location) IsOwnBackend() bool { return l.beside != nil }

// InSecrets reports whether the state itself is in [Location.Cluster].
func (l *Location) InSecrets() bool { return l.Cluster != nil && !l.IsOwnBackend() }

// IsBesidePod reports whether the state is in Secrets of the namespace that the run's pod is in.
func (l *Location) IsBesidePod() bool {
	return l.InSecrets() && l.Cluster.Namespace() == l.from.PodNamespace
}

// NamesSecrets reports whether the settings give the run any Secrets, even if it has no access to them.
func (l *Location) NamesSecrets() bool { return l.secrets().Kind == "kubernetes" }

// Suffix returns the secret_suffix of the run's Secrets.
func (l *Location) Suffix() string { return l.secrets().Values["secret_suffix"] }

func (l *Location) secrets() *backend.Settings { return cmp.Or(l.beside, l.Settings) }

// ID returns a unique name for the state. Call it after init. For a root module's own backend it includes the namespace
// and the suffix, because two stacks may point to the same state there.
func (l *Location) ID() string {
	if l.IsOwnBackend() {
		return l.fingerprint() + " " + l.Cluster.Namespace() + "/" + l.Suffix()
	}
	return l.fingerprint()
}

func (l *Location) fingerprint() string {
	return l.Settings.Fingerprint(l.dir.Configured(), l.steps.Getenv)
}

func (l *Location) getenv(name string) string { return input.Getenv(l.from.Environ, name) }

// ReadFlags chooses the state from the flags and the environment alone. That choice holds until [Location.Choose] has seen
// the root module.
func (l *Location) ReadFlags(dir *workdir.Dir) (err error) {
	l.dir = dir
	if l.run.Stack != "" {
		l.Stack, err = backend.NewStack(l.run.Stack, l.from.PodNamespace)
		if err != nil {
			return err
		}
		l.from.Stack = l.Stack
	}
	l.from.Given, err = backend.ReadGiven(l.run.BackendConfig, l.getenv("HOME"))
	if err != nil {
		return err
	}
	choice, err := backend.Choose(l.from)
	if err == nil {
		l.Settings = choice.State
	}
	return err
}

// Choose sets the state of the run, now that the root in dir is read. Nothing changes it afterwards.
func (l *Location) Choose(ctx context.Context, module *root.Module, dir *workdir.Dir) error {
	l.dir, l.from.Dir, l.from.Module = dir, dir, module
	choice, err := backend.Choose(l.from)
	if err != nil {
		return err
	}
	isNamedByRoot := choice.State.String() != l.Settings.String()
	l.Settings, l.beside = choice.State, choice.Beside
	if isNamedByRoot {
		if err := l.AwaitNetwork(ctx); err != nil {
			return err
		}
	}
	if choice.FormerNamespace != "" && !l.run.DryRun {
		if err := l.checkFormerNamespace(ctx, choice.FormerNamespace); err != nil {
			return err
		}
	}
	if choice.OverridesSuffix {
		return l.overrideSuffix(ctx)
	}
	if block := module.Backend; l.IsOwnBackend() && l.run.Op == naming.Restore {
		return failure.Usagef("root: %s declares backend %q, but a restore is for a state in Secrets: push the copy with the runtime", block.File, block.Type)
	}
	return nil
}

// Connect sets up the runner's direct access to the backend and to the run's Secrets. Only the types kubernetes and
// http have such access. dir is the working directory, or nil if the run has none.
func (l *Location) Connect(dir *workdir.Dir) error {
	l.dir = cmp.Or(dir, l.dir)
	l.steps.Console.Secrets.Add(l.Settings.Secrets()...)
	if l.Settings.Kind == "http" {
		l.Backend = &httpbackend.Backend{Settings: l.Settings, Configured: l.dir.Configured(), Poll: time.Second}
	}
	if !l.NamesSecrets() {
		return nil
	}
	cluster, err := kubernetes.Open(l.secrets(), l.dir.Root)
	if errors.Is(err, kubernetes.ErrNoAccess) && !l.IsOwnBackend() {
		l.NoAccess = err
		l.steps.Console.Warn("the runner cannot read the lock itself: it relies on what the runtime prints about it, "+
			"and goes without the check for damage, rescue Secrets, events and ConfigMaps", "error", err)
		return nil
	}
	if err != nil || l.run.DryRun {
		return err
	}
	l.Cluster = cluster
	if l.InSecrets() {
		l.Backend = cluster
	}
	return nil
}
