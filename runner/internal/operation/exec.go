package operation

import (
	"context"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
)

// Backup saves a copy of the current state, and returns a text that says where the copy is and how to restore it. It
// returns "" if there is no state yet. pull reads the state.
type Backup func(ctx context.Context, pull func() ([]byte, error)) (where string, err error)

// exec runs a state command that a person has given, such as state mv or import. It backs up the state before an edit.
// An edit that fails loses nothing, since it can be repeated.
func (o *Operation) exec(ctx context.Context, c step.Command) error {
	if o.Exec.Edits && o.Backup != nil {
		where, err := o.Backup(ctx, func() ([]byte, error) {
			state, err := o.Recovery.Pull(ctx)
			return state.Bytes, err
		})
		if err != nil {
			return o.notKept(step.Exec, fmt.Errorf("the state could not be backed up, so it was not edited: %w", err))
		}
		if where != "" {
			o.Steps.Console.Print("the state before this edit is " + where)
		}
	}
	_, err := o.run(ctx, c)
	if err == nil && o.Exec.Edits {
		o.Waits.ForgetRemoved(ctx)
	}
	if err != nil || o.Exec.Name != statecmd.Import {
		return err
	}
	return o.Recovery.Imported(ctx, o.Exec.Destination(), o.run)
}

// notKept returns the failure for a document that could not be stored.
func (o *Operation) notKept(name string, err error) error {
	reason := failure.ReasonOf(err)
	switch {
	case o.Steps.Stop.Cause() != nil:
		return failure.Interrupted(o.Steps.Stop, name, "the step was interrupted")
	case reason != "":
		return failure.New(reason, name, err)
	case step.Forbidden().MatchString(err.Error()):
		return failure.New(result.ReasonRBAC, name, err)
	case failure.DiskFull(err):
		return failure.New(result.ReasonDisk, name, err)
	}
	return failure.New(result.ReasonBackend, name, err)
}

// needsNoProviders reports whether the run may go on after a failed init, because it runs state replace-provider and
// init has only failed to find a provider. Init also installs the providers that the state names, and a provider that
// is no longer available is the very reason for that command.
func (o *Operation) needsNoProviders(init step.Outcome) bool {
	if o.Exec.Name != statecmd.ReplaceProvider || init.Failure == nil || init.Failure.Reason != result.ReasonConfig {
		return false
	}
	text := init.Output.Text()
	return strings.Contains(text, "Successfully configured the backend") && strings.Contains(text, "Failed to query available provider packages")
}
