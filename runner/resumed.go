package runner

import (
	"context"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// refuseUnsafeResume ends the run if an earlier pod of its Job was cut off in work that must not be repeated unseen.
// A Job gets a second pod if a queue suspends and resumes it, and no launcher is asked about that. The check comes
// before the backend is connected, so that the handover and the saved log of the earlier pod stay as they are.
func refuseUnsafeResume(ctx context.Context, s *setup, o Options) error {
	keepsHandover := o.KeepHandover && o.JobName != "" && o.JobUID != "" && !o.DryRun
	changes := o.Op == naming.Apply || o.Op == naming.Destroy
	if !keepsHandover || !changes {
		return nil
	}
	cluster, err := kubernetes.Open(s.settings, workdir.At(o.Workdir).Root)
	if err != nil {
		return nil // connect reports the error
	}
	var earlier *handover.Facts
	err = s.askCluster(ctx, "reading the handover of an earlier pod", func(ctx context.Context) (err error) {
		earlier, err = cluster.Handover(o.JobName, o.JobUID).Get(ctx)
		return err
	})
	if err != nil || earlier == nil {
		return err
	}
	checks := advice.Checks(earlier.Hazards)
	if refusal, _ := preflight.Check(s.preflightRun(o, preflight.Queue), preflight.Facts{}); refusal != nil {
		checks = append(checks, refusal.Text)
	}
	if len(checks) == 0 {
		return nil
	}
	return &failure.Error{
		Kind: result.KindBlocked, Reason: jobmark.ReasonResumed,
		Err: fmt.Errorf("an earlier pod of this job was stopped, and this pod changes nothing: %s; then launch it again", strings.Join(checks, "; ")),
	}
}
