package runner

import (
	"context"

	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/stored/attachment"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// ClearPlanJSON removes the file of --plan-json, which only a plan that succeeds may leave. [Run] does
// that by itself. Another operation refuses the flag, and leaves the file that was checked. It removes the file
// of --outputs-file by the same rule.
func (o Options) ClearPlanJSON() error {
	if err := o.clearOutputsFile(); err != nil {
		return err
	}
	op, err := naming.ParseOp(string(o.Op))
	isOtherOp := err == nil && op != naming.Plan
	if o.PlanJSON == "" || o.DryRun || isOtherOp {
		return nil
	}
	if err := planjson.Clear(o.PlanJSON); err != nil {
		return failure.Usagef("--plan-json: %w: name a file in a writable directory", err)
	}
	return nil
}

// choosePlanJSON says where the JSON of the plan goes.
func (s *setup) choosePlanJSON(o Options) error {
	if o.PlanJSON != "" {
		s.request.PlanJSON = append(s.request.PlanJSON, func(_ context.Context, document []byte) error { return planjson.Write(o.PlanJSON, document) })
	}
	if !o.AttachPlanJSON || o.DryRun {
		return nil
	}
	if s.attachments == nil {
		return failure.Usagef("--attach-plan-json writes Secrets of the Job: it needs --job-name, --job-uid and access to the cluster; elsewhere use --plan-json FILE")
	}
	s.request.PlanJSON = append(s.request.PlanJSON, operation.Attach(s.attachments, attachment.PlanJSON(o.JobName), s.steps.Stop))
	return nil
}

// chooseBackup says where the state goes before exec edits it. --backed-up does not cover a root's own
// backend, which the caller cannot see.
func (s *setup) chooseBackup(o Options) error {
	editsState := s.request.Exec.Edits && !o.DryRun
	hasBackup := o.Local || (o.BackedUp && s.own == nil)
	if !editsState || hasBackup {
		return nil
	}
	switch {
	case o.RescueDir != "":
		s.request.Backup = operation.BackUpToFolder(o.RescueDir)
	case s.attachments != nil:
		s.request.Backup = operation.BackUpToJob(s.attachments, o.JobName, s.steps.Stop)
	default:
		return failure.Usagef("exec backs up the state before it edits it: name a directory for that with --rescue-dir, or add --backed-up if you have a backup")
	}
	return nil
}
