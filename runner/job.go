package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend"
	httpbackend "github.com/captf/captf-runner/runner/internal/backend/http"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/source"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/state/rescue"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/root"
)

// prepareJob prepares a run whose root and backend a controller has chosen.
func prepareJob(ctx context.Context, s *setup, o Options) (err error) {
	s.steps.Hints = hintsFor(o, false)
	if !o.DryRun {
		if err := s.steps.Report.Open(o.Dialect.Open, o.Result); err != nil {
			return refusal(err)
		}
	}
	if err := readOptions(s, &o); err != nil {
		return err
	}
	from, err := readBackend(s, o)
	if err != nil {
		return err
	}
	if err := awaitNetwork(ctx, s, o); err != nil {
		return err
	}
	if err := refuseCopy(ctx, s, o); err != nil {
		return err
	}
	if err := refuseUnsafeResume(ctx, s, o); err != nil {
		return err
	}
	rootErr := prepareConfig(ctx, s, o, from)
	if rootErr == nil && s.namedByRoot {
		if err := refuseUnsafeResume(ctx, s, o); err != nil {
			return err
		}
	}
	// The backend is connected even without a root, so that events can report what is wrong with the root.
	if err := cmp.Or(rootErr, connect(s, o)); err != nil {
		return err
	}
	if err := s.checkWorkspaceInSecrets(ctx); err != nil {
		return err
	}
	if err := findPod(ctx, s, o); err != nil {
		return err
	}
	s.places.Earlier, err = s.dir.KeptStates()
	if err != nil {
		return err
	}
	return prepareSteps(ctx, s, o)
}

// prepareConfig makes the root of --config or --root, with a backend block.
func prepareConfig(ctx context.Context, s *setup, o Options, state backend.Sources) (err error) {
	s.dir, err = claimer(s, o).Claim(ctx, o.Workdir)
	if err != nil {
		return err
	}
	s.onClose(s.dir.Close)
	from := &source.Source{Root: o.Root, Config: o.Config, Module: o.Module, Environ: s.host.Environ, Retries: o.InitRetries, Dir: s.dir, Steps: s.steps}
	s.onClose(from.Close)
	s.source = from
	err = prepareRoot(ctx, s, o, func() (string, error) {
		fetched, err := from.Fill(ctx)
		s.request.Commit = fetched.Commit
		s.host.Environ = slices.Concat(s.host.Environ, fetched.Login)
		return from.Origin(), err
	})
	lacksModule := o.Root == "" && source.LacksModule(o.Module)
	if lacksModule && (err != nil || from.NeedsModule()) {
		return cmp.Or(source.CheckModule(o.Module, jobHints.Module), err)
	}
	if err != nil {
		return err
	}
	if err := cmp.Or(chooseState(ctx, s, o, state), s.checkRestorable()); err != nil {
		return err
	}
	if err := s.checkMounted(o, state, cmp.Or(from.Origin(), o.Config)); err != nil {
		return err
	}
	added, err := s.settings.Declare(s.root.Module, s.dir)
	if added {
		s.steps.Console.Info(fmt.Sprintf("the root declares no backend: added %s, which declares backend %q", root.OverrideName, s.settings.Kind))
	}
	return err
}

// connect gives the runner its own access to the backend, if it has one for that type.
func connect(s *setup, o Options) error {
	con := s.steps.Console
	dir := cmp.Or(s.dir, workdir.At(o.Workdir))
	con.Secrets.Add(s.settings.Secrets()...)
	if s.settings.Kind == "http" {
		s.backend = &httpbackend.Backend{Settings: s.settings, Configured: dir.Configured(), Poll: time.Second}
	}
	place := s.settings
	if s.own != nil {
		place = s.own.Place
	}
	if place.Kind != "kubernetes" {
		return nil
	}
	cluster, err := kubernetes.Open(place, dir.Root)
	if errors.Is(err, kubernetes.ErrNoAccess) && s.own == nil {
		con.Warn("the runner cannot read the lock itself: it relies on what the runtime prints about it, "+
			"and goes without the check for damage, rescue Secrets, events and ConfigMaps", "error", err)
		return nil
	}
	if err != nil || o.DryRun {
		return err
	}
	if s.own != nil {
		s.own.Cluster = cluster
	} else {
		s.backend = cluster
		s.steps.Hints = hintsFor(o, s.plain.process.Namespace() == cluster.Namespace())
	}
	s.plain.cluster = cluster
	s.places.Destinations = []rescue.Destination{{Name: "Secrets", Saved: result.SavedRescued, Store: cluster.Rescue, Prefix: "Secret ", Load: cluster.LoadRescued}}
	s.useJournal(cluster.Journal(), "-n", cluster.Namespace(), "--suffix", place.Values["secret_suffix"])
	s.resumption.ApprovalStores = cluster.Approvals()
	s.cluster = cluster.SecretsIn
	s.getObject = cluster.GetObject
	if o.JobName != "" && o.JobUID != "" {
		s.steps.Report.AddStore(cluster.ConfigMaps(o.JobName, o.JobUID))
		s.reviews = cluster.Reviews(o.JobName, o.JobUID)
		s.attachments = cluster.Attachments(o.JobName, o.JobUID)
		s.keepLog(cluster, o)
		if o.KeepHandover {
			s.handover = cluster.Handover(o.JobName, o.JobUID)
		}
	}
	if about, err := kubernetes.ParseEventObject(o.EventObject); err == nil {
		con.SendEvents(cluster.Events(about, o.JobName))
	}
	return nil
}

// job is the controller of a Job, which only reads the result.
type job struct{ *setup }

func (j job) State() string                 { return j.settings.String() }
func (job) Recovered(context.Context) error { return nil }

// Doubt refuses an apply or a destroy that nobody reviews, and warns any other run.
func (j job) Doubt(err error) error {
	if j.dropRule.IsStrict() {
		return refusal(err)
	}
	j.steps.Console.Warn(err.Error())
	return nil
}

func (j job) Conclude(err error, end func(error) error) (*result.Result, error) {
	if j.operation != nil && j.request.Op == naming.Apply {
		j.source.WarnOfWritten()
	}
	err = end(err)
	if j.plain.stack != nil && j.operation != nil { // no launcher prints how the run has ended
		var summary strings.Builder
		j.steps.Report.Summarise(&summary, j.plain.stack.Name, nil)
		j.steps.Console.Print(strings.TrimSuffix(summary.String(), "\n"))
	}
	res, unwritten := j.steps.Report.Finish()
	return res, errors.Join(err, unwritten)
}
