// Package outputs copies the outputs of a state into a Secret, for `captf output`. That is needed if the CLI cannot
// read the state itself, because it is encrypted or in the root module's own backend. A failure to copy never fails the
// run.
package outputs

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

// pullTime limits reading the state for its outputs.
const pullTime = 2 * time.Minute

const notCopied = "the outputs could not be copied for captf output"

// OfOwnBackend runs the operation, and then copies the outputs from the root's own backend. A failed operation may have
// changed them too. It returns the state that it has read, which is nil if there is none, or if it cannot be read.
func OfOwnBackend(ctx context.Context, op *operation.Operation, cluster *kubernetes.Backend) (state []byte, failed error) {
	failed = op.Run(ctx)
	state, outputs, unread := pull(ctx, op)
	ctx, cancel := timeout.AfterStep(ctx, op.Steps.Stop)
	defer cancel()
	// If the new outputs could not be read, this removes the old copy, which may be wrong by now.
	err := cmp.Or(cluster.KeepOutputs(ctx, outputs), unread)
	if err != nil && failed == nil {
		op.Steps.Console.Warn(notCopied, "error", err)
	}
	return state, failed
}

// OfEncrypted runs the operation, and then copies the outputs if the state is encrypted.
// After a failure the old copy may stay, since it names the version of the state that it holds for.
func OfEncrypted(ctx context.Context, op *operation.Operation, cluster *kubernetes.Backend) error {
	if err := op.Run(ctx); err != nil {
		return err
	}
	if err := copyEncrypted(ctx, op, cluster); err != nil {
		op.Steps.Console.Warn(notCopied, "error", err)
	}
	return nil
}

// copyEncrypted copies the outputs if the state is encrypted. The copy names the version of the state that it belongs
// to. That version is read before the outputs, so that a write between the two reads makes the copy invalid and not
// wrong.
func copyEncrypted(ctx context.Context, op *operation.Operation, cluster *kubernetes.Backend) error {
	steps := op.Steps
	reading, cancel := timeout.AfterStep(ctx, steps.Stop)
	defer cancel()
	encrypted, err := cluster.Encrypted(reading)
	if encrypted == nil {
		return err
	}
	_, outputs, err := pull(ctx, op)
	if err != nil {
		return err
	}
	writing, cancel := timeout.AfterStep(ctx, steps.Stop)
	defer cancel()
	return cluster.KeepOutputsOf(writing, encrypted, outputs)
}

func pull(ctx context.Context, op *operation.Operation) (state, outputs []byte, _ error) {
	steps := op.Steps
	if err := steps.Stop.Cause(); err != nil {
		return nil, nil, err
	}
	defer op.Dir.TrustProviders()() // a pull starts no provider
	ctx, stopped := steps.Stop.Context(ctx)
	defer stopped()
	ctx, cancel := context.WithTimeout(ctx, pullTime)
	defer cancel()
	plain, _, err := steps.Runtime.PullState(ctx)
	if err != nil || len(bytes.TrimSpace(plain)) == 0 {
		return nil, nil, err
	}
	outputs, err = ownoutputs.Encode(plain)
	return plain, outputs, err
}
