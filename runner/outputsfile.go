package runner

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

func writesOutputs(op naming.Op) bool {
	return op == naming.Apply || op == naming.Refresh || op == naming.Drift
}

// clearOutputsFile removes the file of --outputs-file, which only a run that succeeds may leave.
func (o Options) clearOutputsFile() error {
	if o.OutputsFile == "" || o.DryRun || !writesOutputs(o.Op) {
		return nil
	}
	if err := planjson.Clear(o.OutputsFile); err != nil {
		return failure.Usagef("--outputs-file: %w: name a file in a writable directory", err)
	}
	return nil
}

// writeOutputsFile follows an operation that has succeeded. The run fails without the file, because whatever comes
// next in the pod relies on it.
func (s *setup) writeOutputsFile(ctx context.Context) error {
	if s.outputsFile == "" {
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
	if err := atomicfile.Write(s.outputsFile, &outputs, 0o600); err != nil { // it has the sensitive values too
		return fmt.Errorf("the %s has succeeded, but --outputs-file could not be written: %w", s.request.Op, err)
	}
	return nil
}
