// Package ownbackend ties a root that keeps the state in a backend of its own to the Secrets of its
// object, where all else stays. It stops a run that would start from another state than earlier runs.
package ownbackend

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// Run is such a run.
type Run struct {
	Place    *backend.Settings   // of the object's Secrets
	Cluster  *kubernetes.Backend // has those Secrets
	Settings *backend.Settings   // of the root's backend
	Request  *operation.Request
	Dir      *workdir.Dir
	Steps    *step.Runner
}

// CheckVacant comes before the Lease is taken over: that of a state in Secrets may be what protects it.
func (r *Run) CheckVacant(ctx context.Context) error {
	place, err := readPlace(ctx, r.Cluster, r.Steps.Stop)
	if err != nil {
		return err
	}
	return r.Cluster.CheckOwn(place, r.Settings.Kind, "")
}

// Point records where the state is before anything writes it, unless the object has another one. It
// follows init, before which not all settings are known. A plan, or a command that only reads, binds the
// object to nothing.
func (r *Run) Point(ctx context.Context) error {
	place, err := readPlace(ctx, r.Cluster, r.Steps.Stop)
	if err != nil {
		return err
	}
	kind, location := r.Settings.Kind, r.Settings.Fingerprint(r.Dir.Configured(), r.Steps.Getenv)
	if err := r.Cluster.CheckOwn(place, kind, location); err != nil {
		return err
	}
	if r.Request.Op == naming.Plan || r.Request.OnlyReads() {
		return nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
	defer cancel()
	return clusterFailure(r.Cluster.Point(ctx, place, kind, location), r.Steps.Stop)
}

// CheckNeverPointed returns an error if earlier runs have recorded a workspace that does not exist. missing says so.
func (r *Run) CheckNeverPointed(ctx context.Context, missing error) error {
	place, err := readPlace(ctx, r.Cluster, r.Steps.Stop)
	if err != nil {
		return err
	}
	return r.Cluster.CheckNeverPointed(place, r.Settings.Fingerprint(r.Dir.Configured(), r.Steps.Getenv), missing)
}

// OverrideSuffix says that the run does not use the state that the backend block in file names. A root
// that is a user's own probably has a state there. With needState, the run is therefore refused until
// the object has a state too.
func OverrideSuffix(ctx context.Context, settings *backend.Settings, file string, needState bool, dir *workdir.Dir, steps *step.Runner) error {
	what := fmt.Sprintf("%s sets secret_suffix, but this run uses the %s", file, settings)
	if needState {
		cluster, err := kubernetes.Open(settings, dir.Root)
		if err != nil {
			return failure.Usagef("root: %s: remove the settings from the backend block: %w", what, err)
		}
		place, err := readPlace(ctx, cluster, steps.Stop)
		if err != nil {
			return err
		}
		if !place.Inhabited {
			return failure.Usagef("root: %s, which has nothing: bring the state in with captf state push, or remove secret_suffix to start with an empty one", what)
		}
	}
	steps.Console.Warn(what + ": remove secret_suffix from the backend block")
	return nil
}

func readPlace(ctx context.Context, cluster *kubernetes.Backend, stop *runtime.Stop) (kubernetes.Place, error) {
	ctx, cancel := timeout.BeforeStep(ctx, stop)
	defer cancel()
	place, err := cluster.Place(ctx)
	return place, clusterFailure(err, stop)
}

func clusterFailure(err error, stop *runtime.Stop) error {
	switch {
	case err == nil:
		return nil
	case stop.Cause() != nil:
		return failure.Interrupted(stop, step.Init, "the step was interrupted")
	case failure.ReasonOf(err) != "":
		return err
	}
	return failure.New(result.ReasonBackend, step.Init, err)
}
