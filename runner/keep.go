package runner

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/captf/captf-runner/internal/atomicfile"
	"github.com/captf/captf-runner/internal/attachment"
	"github.com/captf/captf-runner/internal/planjson"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/naming"
)

// attachTime limits storing one document in the Secrets of a Job.
const attachTime = 2 * time.Minute

// ClearPlanJSON removes the file of --plan-json, which only a plan that succeeds may leave. [Run] does
// that by itself. Another operation refuses the flag, and leaves the file that was checked.
func (o Options) ClearPlanJSON() error {
	if op, err := naming.ParseOp(string(o.Op)); o.PlanJSON == "" || o.DryRun || err == nil && op != naming.Plan {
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
	s.request.PlanJSON = append(s.request.PlanJSON, s.attach(attachment.PlanJSON(o.JobName)))
	return nil
}

// chooseBackup says where the state goes before exec edits it. --backed-up does not cover a root's own
// backend, which the caller cannot see.
func (s *setup) chooseBackup(o Options) error {
	switch {
	case !s.request.Exec.Edits, o.DryRun, o.Local, o.BackedUp && s.own == nil:
	case o.RescueDir != "":
		path := filepath.Join(o.RescueDir, fmt.Sprintf("before-exec-%s.backup", time.Now().UTC().Format("20060102T150405.000000000Z")))
		s.request.Backup = backUpTo(path, func(_ context.Context, state []byte) error {
			return atomicfile.Write(path, bytes.NewReader(state), 0o600)
		})
	case s.attachments != nil:
		name := attachment.Backup(o.JobName)
		s.request.Backup = backUpTo("Secret "+name+" (key "+attachment.Key+"), as long as its Job exists", s.attach(name))
	default:
		return failure.Usagef("exec backs up the state before it edits it: name a directory for that with --rescue-dir, or add --backed-up if you have a backup")
	}
	return nil
}

func backUpTo(where string, keep operation.Keep) operation.Backup {
	return func(ctx context.Context, pull func() ([]byte, error)) (string, error) {
		state, err := pull()
		if err != nil || len(bytes.TrimSpace(state)) == 0 {
			return "", err
		}
		return "in " + where + ": the runtime's state push -force puts it back", keep(ctx, state)
	}
}

func (s *setup) attach(name string) operation.Keep {
	return func(ctx context.Context, document []byte) error {
		ctx, stopped := s.steps.Stop.Context(ctx)
		defer stopped()
		ctx, cancel := context.WithTimeout(ctx, attachTime)
		defer cancel()
		return s.attachments.Put(ctx, name, document)
	}
}
