// Package place finds the state that a run means, and keeps the run from starting on another. It hides whether that
// state is in Secrets, in a root's own backend beside them, or elsewhere.
//
// A run learns of its place in this order: [Place.ReadFlags], [Place.Choose], [Place.Connect] and [Place.Init].
package place

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend"
	httpbackend "github.com/captf/captf-runner/runner/internal/backend/http"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/root"
)

// Run has what a place needs to know of its run. Most fields are the options of the same name.
type Run struct {
	Op            naming.Op
	DryRun, InPod bool
	InitRetries   int
	Stack         string
	BackendConfig []string
}

// Place is where the state of one run is.
type Place struct {
	Settings *backend.Settings // of the state's backend
	Backend  backend.Backend
	// Cluster has the run's Secrets, with the state or beside a root's own backend. It is nil without access to any.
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
	beside    *backend.Settings // of the Secrets, if the root keeps its own backend
	proxy     *locking.Proxy    // nil unless it does
	selection selection
}

// New returns a place of which nothing is read yet.
func New(run Run, from backend.Sources, steps *step.Runner) *Place {
	return &Place{Settings: &backend.Settings{}, Backend: backend.Opaque{}, run: run, from: from, steps: steps}
}

// IsOwnBackend reports whether the root keeps its own backend, beside the run's Secrets.
func (p *Place) IsOwnBackend() bool { return p.beside != nil }

// InSecrets reports whether the state itself is in [Place.Cluster].
func (p *Place) InSecrets() bool { return p.Cluster != nil && !p.IsOwnBackend() }

// IsBesidePod reports whether the state is in Secrets of the namespace that the run's pod is in.
func (p *Place) IsBesidePod() bool {
	return p.InSecrets() && p.Cluster.Namespace() == p.from.PodNamespace
}

// NamesSecrets reports whether the settings give the run any Secrets, even if it has no access to them.
func (p *Place) NamesSecrets() bool { return p.secrets().Kind == "kubernetes" }

// Suffix returns that of the run's Secrets.
func (p *Place) Suffix() string { return p.secrets().Values["secret_suffix"] }

func (p *Place) secrets() *backend.Settings { return cmp.Or(p.beside, p.Settings) }

// ID returns a unique name for the state, after init. Two objects may name the same backend of their own.
func (p *Place) ID() string {
	if p.IsOwnBackend() {
		return p.location() + " " + p.Cluster.Namespace() + "/" + p.Suffix()
	}
	return p.location()
}

func (p *Place) location() string { return p.Settings.Fingerprint(p.dir.Configured(), p.steps.Getenv) }

func (p *Place) getenv(name string) string { return input.Getenv(p.from.Environ, name) }

// ReadFlags sets what the flags and the environment alone say about the state. That holds until the root is read.
func (p *Place) ReadFlags(dir *workdir.Dir) (err error) {
	p.dir = dir
	if p.run.Stack != "" {
		p.Stack, err = backend.NewStack(p.run.Stack, p.from.PodNamespace)
		if err != nil {
			return err
		}
		p.from.Stack = p.Stack
	}
	p.from.Given, err = backend.ReadGiven(p.run.BackendConfig, p.getenv("HOME"))
	if err != nil {
		return err
	}
	choice, err := backend.Choose(p.from)
	if err == nil {
		p.Settings = choice.State
	}
	return err
}

// Choose sets the state of the run, now that the root in dir is read. Nothing changes it afterwards.
func (p *Place) Choose(ctx context.Context, module *root.Module, dir *workdir.Dir) error {
	p.dir, p.from.Dir, p.from.Module = dir, dir, module
	choice, err := backend.Choose(p.from)
	if err != nil {
		return err
	}
	isNamedByRoot := choice.State.String() != p.Settings.String()
	p.Settings, p.beside = choice.State, choice.Place
	if isNamedByRoot {
		if err := p.AwaitNetwork(ctx); err != nil {
			return err
		}
	}
	if choice.FormerNamespace != "" && !p.run.DryRun {
		if err := p.checkFormerNamespace(ctx, choice.FormerNamespace); err != nil {
			return err
		}
	}
	if choice.OverridesSuffix {
		return p.overrideSuffix(ctx)
	}
	if block := module.Backend; p.IsOwnBackend() && p.run.Op == naming.Restore {
		return failure.Usagef("root: %s declares backend %q, but a restore is for a state in Secrets: push the copy with the runtime", block.File, block.Type)
	}
	return nil
}

// Connect gives the runner its own access to the backend, if it has one for that type. dir is nil if the run has none.
func (p *Place) Connect(dir *workdir.Dir) error {
	p.dir = cmp.Or(dir, p.dir)
	p.steps.Console.Secrets.Add(p.Settings.Secrets()...)
	if p.Settings.Kind == "http" {
		p.Backend = &httpbackend.Backend{Settings: p.Settings, Configured: p.dir.Configured(), Poll: time.Second}
	}
	if !p.NamesSecrets() {
		return nil
	}
	cluster, err := kubernetes.Open(p.secrets(), p.dir.Root)
	if errors.Is(err, kubernetes.ErrNoAccess) && !p.IsOwnBackend() {
		p.NoAccess = err
		p.steps.Console.Warn("the runner cannot read the lock itself: it relies on what the runtime prints about it, "+
			"and goes without the check for damage, rescue Secrets, events and ConfigMaps", "error", err)
		return nil
	}
	if err != nil || p.run.DryRun {
		return err
	}
	p.Cluster = cluster
	if p.InSecrets() {
		p.Backend = cluster
	}
	return nil
}
