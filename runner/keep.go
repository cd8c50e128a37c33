package runner

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/stored/attachment"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// ClearResultFiles removes the files of --plan-json and --outputs-file, so that only a run that succeeds leaves them.
// [Run] calls it by itself. A file stays if o.Op does not accept its flag.
func (o Options) ClearResultFiles() error {
	if o.DryRun {
		return nil
	}
	if o.OutputsFile != "" && writesOutputs(o.Op) {
		if err := planjson.Clear(o.OutputsFile); err != nil {
			return failure.Usagef("--outputs-file: %w: name a file in a writable directory", err)
		}
	}
	op, err := naming.ParseOp(string(o.Op))
	isOtherOp := err == nil && op != naming.Plan
	if o.PlanJSON != "" && !isOtherOp {
		if err := planjson.Clear(o.PlanJSON); err != nil {
			return failure.Usagef("--plan-json: %w: name a file in a writable directory", err)
		}
	}
	return nil
}

func writesOutputs(op naming.Op) bool {
	return op == naming.Apply || op == naming.Refresh || op == naming.Drift
}

// writeOutputsFile writes the state's outputs to --outputs-file, after the operation has succeeded. If the file cannot
// be written, the run fails, because whatever comes next in the pod relies on the file.
func (s *setup) writeOutputsFile(ctx context.Context) error {
	if s.options.OutputsFile == "" {
		return nil
	}
	var outputs bytes.Buffer
	err := s.steps.Read(ctx, step.Reading{Name: step.Output, Args: []string{"output", "-json", "-no-color"}}, func(out io.Reader) error {
		_, err := outputs.ReadFrom(out)
		return err
	})
	if err != nil {
		return err
	}
	// the file has the sensitive values too
	if err := atomicfile.Write(s.options.OutputsFile, &outputs, 0o600); err != nil {
		return fmt.Errorf("the %s has succeeded, but --outputs-file could not be written: %w", s.request.Op, err)
	}
	return nil
}

// choosePlanJSON says where the JSON of the plan goes.
func (s *setup) choosePlanJSON() error {
	o := &s.options
	if o.PlanJSON != "" {
		s.request.PlanJSON = append(s.request.PlanJSON, func(_ context.Context, document []byte) error { return planjson.Write(o.PlanJSON, document) })
	}
	if !o.AttachPlanJSON || o.DryRun {
		return nil
	}
	if !s.canAttach() {
		return failure.Usagef("--attach-plan-json writes Secrets of the Job: it needs --job-name, --job-uid and access to the cluster; elsewhere use --plan-json FILE")
	}
	ofJob := s.location.Cluster.Attachments(o.JobName, o.JobUID)
	s.request.PlanJSON = append(s.request.PlanJSON, operation.Attach(ofJob, attachment.PlanJSON(o.JobName), s.steps.Stop))
	return nil
}

// chooseBackup chooses where the state is backed up before exec edits it: in --rescue-dir, or else in Secrets of the
// Job. With --backed-up the caller has made the backup. That flag does not count for a state in the root module's own
// backend, which the caller cannot read.
func (s *setup) chooseBackup() error {
	o := &s.options
	editsState := s.request.Exec.Edits && !o.DryRun
	hasBackup := s.request.Backup != nil || (o.BackedUp && !s.location.IsOwnBackend())
	if !editsState || hasBackup {
		return nil
	}
	switch {
	case o.RescueDir != "":
		s.request.Backup = operation.BackUpToFolder(o.RescueDir)
	case s.canAttach():
		s.request.Backup = operation.BackUpToJob(s.location.Cluster.Attachments(o.JobName, o.JobUID), o.JobName, s.steps.Stop)
	case s.location.IsOwnBackend():
		return failure.Usagef("exec backs up the state before it edits it, and --backed-up does not count for the root's own backend: name a directory with --rescue-dir")
	default:
		return failure.Usagef("exec backs up the state before it edits it: name a directory for that with --rescue-dir, or add --backed-up if you have a backup")
	}
	return nil
}

// warnOfUnkept warns if the options ask to keep something that the run has nowhere to store: the log, the diff, or the
// handover, which is the record of whether a retry is safe.
func (s *setup) warnOfUnkept() {
	const needs = " needs --job-name, --job-uid and the Secrets of the kubernetes backend"
	if s.options.KeepLog && !s.canKeep() {
		s.steps.Console.Warn("the log is not saved: --keep-log" + needs + ", or --stack")
	}
	if s.request.Approval.KeepDiff && s.stores.Reviews == nil && !s.canKeep() {
		s.steps.Console.Warn("the diff is not kept: --keep-diff" + needs + ", or --stack")
	}
	if s.options.KeepHandover && !s.canAttach() {
		s.steps.Console.Warn("no handover is kept: --keep-handover" + needs)
	}
}
