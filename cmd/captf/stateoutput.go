package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	ctyjson "github.com/zclconf/go-cty/cty/json"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/hclvalue"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// outputFlags are the flags of captf output.
type outputFlags struct {
	sourceFlags
	output
	raw, json bool
}

func (a *app) newOutputCommand() *cobra.Command {
	f := &outputFlags{}
	c := &cobra.Command{
		Use: "output STACK [NAME]", Short: "Print the outputs in a state, as terraform output does",
		Annotations: stackfile.Reads.Annotations(),
		Long: `Print the outputs in a state, as terraform output does. No Job is started. Only the list in text hides
sensitive values: NAME, --raw and -o json print them.

If the only output is ` + naming.ModuleOutput + `, as after a launch without --output-name, NAME may be one of its members.`,
		ValidArgsFunction: a.completeObject,
		RunE:              func(c *cobra.Command, args []string) error { return a.printOutputs(c.Context(), f, args) },
	}
	f.objectFlags.flags(c)
	f.output.flags(c)
	c.Flags().BoolVar(&f.raw, "raw", false, "print a string, number or bool as it is, without quotes and without a newline")
	c.Flags().BoolVar(&f.json, "json", false, "the same as -o json")
	return c
}

// split checks the command line, and splits its arguments into STACK and the output's NAME. Each has at most one
// element.
func (f *outputFlags) split(args []string) (object, name []string, err error) {
	if name = args; f.suffix == "" && len(args) > 0 {
		object, name = args[:1], args[1:]
	}
	switch {
	case len(name) > 1:
		err = cmdline.Usagef("want STACK and at most one NAME, got %d arguments", len(args))
	case f.raw && (f.json || f.format != ""), f.json && f.format == asYAML:
		err = cmdline.Usagef("--raw, --json and -o each choose a format: give one")
	case f.raw && len(name) == 0:
		err = cmdline.Usagef("--raw needs the NAME of one output")
	default:
		err = f.args(nil, object)
	}
	return object, name, err
}

func (a *app) printOutputs(ctx context.Context, f *outputFlags, args []string) error {
	object, name, err := f.split(args)
	if err != nil {
		return err
	}
	if f.json {
		f.format = asJSON
	}
	outputs, err := a.outputsOf(ctx, f, object, name)
	if err != nil {
		return err
	}
	if len(name) == 0 {
		return a.listOutputs(&f.output, outputs)
	}
	value, err := findOutput(outputs, name[0])
	if err != nil {
		return err
	}
	if f.format == asYAML {
		return a.print(&f.output, ctyjson.SimpleJSONValue{Value: value}, nil)
	}
	text, err := f.text(value)
	if err != nil {
		return fmt.Errorf("output %q: %w", name[0], err)
	}
	_, err = io.WriteString(a.streams.Out, text)
	return err
}

// outputsOf returns the outputs in a state, or else those that a Job has copied from it.
func (a *app) outputsOf(ctx context.Context, f *outputFlags, object, name []string) (map[string]state.Output, error) {
	outputs, err := a.readOutputs(ctx, &f.sourceFlags, object)
	if errors.Is(err, state.Elsewhere) || errors.Is(err, state.Encrypted) {
		return a.copiedOutputs(ctx, f, object, name, err)
	}
	return outputs, err
}

func (a *app) readOutputs(ctx context.Context, which *sourceFlags, object []string) (map[string]state.Output, error) {
	doc, err := a.openObject(ctx, which, object)
	var sum *state.Summary
	if err == nil {
		defer doc.Close()
		sum, err = state.ReadJSON(doc)
	}
	if err != nil {
		return nil, err
	}
	return sum.Outputs, nil
}

// copiedOutputs returns the outputs of a state that captf cannot read, from the copy that a Job has made of them. The
// last parameter is the error which says that the state is encrypted or in another backend. If there is no current
// copy, the returned error wraps that error.
//
// The copy has no values for sensitive outputs. Asking for a sensitive output by name is an error, and JSON and YAML
// leave them out with a warning.
func (a *app) copiedOutputs(ctx context.Context, f *outputFlags, object, name []string, none error) (map[string]state.Output, error) {
	cl, o, err := a.object(ctx, &f.objectFlags, object)
	suffix, copier := naming.Suffix(o), "launch drift"
	if bare, isBare := errors.AsType[bareState](err); isBare {
		suffix, copier = bare.suffix, "a drift check with --job-uid"
	} else if err != nil {
		return nil, err
	}
	base, err := cl.Secrets.Get(ctx, naming.StateSecret(suffix, 0), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	outputs, err := cl.inventory().CopiedOutputs(ctx, suffix, base.Data)
	if outputs == nil {
		return nil, cmp.Or(err, fmt.Errorf("%w; only the runtime can read its outputs, and no Job has copied the current ones: %s does that, unless its runner is older", none, copier))
	}
	place := "the root's own backend"
	advice := "run the runtime's output command in the root"
	if errors.Is(none, state.Encrypted) {
		place = "the encrypted state"
		advice = "save " + cl.captf + " state pull as terraform.tfstate in an empty folder, and run tofu output there with TF_ENCRYPTION"
	}
	for _, key := range slices.Sorted(maps.Keys(outputs)) {
		switch {
		case !outputs[key].Sensitive:
		case len(name) > 0 && (name[0] == key || len(outputs) == 1):
			return nil, fmt.Errorf("the output %s is sensitive, and stays in %s: %s", key, place, advice)
		case len(name) == 0 && (f.format == asJSON || f.format == asYAML):
			fmt.Fprintf(a.streams.ErrOut, "warning: the sensitive output %q is left out: it stays in %s\n", key, place)
			delete(outputs, key)
		}
	}
	return outputs, nil
}

// text returns one value in the chosen format.
func (f *outputFlags) text(value cty.Value) (string, error) {
	switch {
	case f.format == asJSON:
		text, err := ctyjson.Marshal(value, value.Type())
		return string(text) + "\n", err
	case !f.raw:
		return hclvalue.Text(value) + "\n", nil
	case value.IsNull():
		return "", errors.New("it is null, which --raw cannot print: use -o json")
	}
	text, err := convert.Convert(value, cty.String)
	if err != nil {
		return "", fmt.Errorf("--raw prints a string, a number or a bool, and this is of type %s: use -o json", value.Type().FriendlyName())
	}
	return text.AsString(), nil
}

func (a *app) listOutputs(format *output, outputs map[string]state.Output) error {
	type view struct {
		Sensitive bool            `json:"sensitive"`
		Type      json.RawMessage `json:"type"`
		Value     json.RawMessage `json:"value"`
	}
	views := map[string]view{}
	for name, o := range outputs {
		views[name] = view{o.Sensitive, o.Type, o.Value}
	}
	return a.print(format, views, func() error {
		var text strings.Builder
		for _, name := range slices.Sorted(maps.Keys(outputs)) {
			value, err := valueOf(outputs[name])
			if err != nil {
				return fmt.Errorf("output %q: %w", name, err)
			}
			shown := "<sensitive>"
			if !outputs[name].Sensitive {
				shown = hclvalue.Text(value)
			}
			fmt.Fprintf(&text, "%s = %s\n", name, shown)
		}
		if members := moduleMembers(outputs); len(members) > 0 {
			fmt.Fprintln(a.streams.ErrOut, "NAME may be one of the module's outputs:", strings.Join(slices.Sorted(maps.Keys(members)), ", "))
		} else if len(outputs) == 0 {
			a.note("the state has no outputs")
		}
		_, err := io.WriteString(a.streams.Out, text.String())
		return err
	})
}

func findOutput(outputs map[string]state.Output, name string) (cty.Value, error) {
	if o, found := outputs[name]; found {
		return valueOf(o)
	}
	members := moduleMembers(outputs)
	if value, found := members[name]; found {
		return value, nil
	}
	names := slices.Concat(slices.Sorted(maps.Keys(outputs)), slices.Sorted(maps.Keys(members)))
	return cty.NilVal, fmt.Errorf("the state has no output %q: it has %q", name, names)
}

// moduleMembers returns the module's own outputs, if the state has only the one output in which a generated root module
// keeps them all. Otherwise it returns nil.
func moduleMembers(outputs map[string]state.Output) map[string]cty.Value {
	whole, err := valueOf(outputs[naming.ModuleOutput])
	if len(outputs) != 1 || err != nil || whole.IsNull() || !whole.Type().IsObjectType() {
		return nil
	}
	return whole.AsValueMap()
}

func valueOf(o state.Output) (cty.Value, error) {
	t, err := ctyjson.UnmarshalType(o.Type)
	if err != nil {
		return cty.NilVal, err
	}
	return ctyjson.Unmarshal(o.Value, t)
}
