package display

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/jsonline"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/state"
)

// document is the output of -o json.
type document struct {
	Job      string                     `json:"job"`
	ExitCode int                        `json:"exitCode"`
	Outcome  launch.Outcome             `json:"outcome"`
	Outputs  map[string]json.RawMessage `json:"outputs,omitempty"`
	// Sensitive has the names of the outputs whose values are not shown.
	Sensitive []string `json:"sensitiveOutputs,omitempty"`
}

// JSON prints how a run ended, with the outputs that are not sensitive. It ignores write errors, so s.Out must be a
// writer that remembers them, such as a [cmdline.Output].
func (s *Screen) JSON(run launch.Run, exitCode int, outputs map[string]state.Output) {
	doc := document{Job: run.Name, ExitCode: exitCode, Outcome: *run.Outcome}
	doc.Outputs, doc.Sensitive = visible(outputs)
	_ = cmdline.JSON(s.Out, doc, "")
}

// visible returns the outputs that are not sensitive, and the names of those that are.
func visible(outputs map[string]state.Output) (shown map[string]json.RawMessage, hidden []string) {
	shown = map[string]json.RawMessage{}
	for name, o := range outputs {
		if o.Sensitive {
			hidden = append(hidden, name)
		} else {
			shown[name] = o.Value
		}
	}
	slices.Sort(hidden)
	return shown, hidden
}

// Outputs prints a line for each output.
func (s *Screen) Outputs(outputs map[string]state.Output) {
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		value := "(sensitive)"
		if o := outputs[name]; !o.Sensitive {
			value = jsonline.Line(o.Value)
		}
		fmt.Fprintln(s.Out, table.Printable(name+" = "+value))
	}
}
