package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/table"
)

// output has the flags -o and --no-headers.
type output struct {
	format    string
	formats   []string
	noHeaders bool
}

const (
	asJSON = "json"
	asYAML = "yaml"
	asWide = "wide"
)

// flags adds the flag -o to c. It accepts json, yaml, and any further formats that are passed.
func (o *output) flags(c *cobra.Command, more ...string) {
	o.formats = append([]string{asJSON, asYAML}, more...)
	c.Flags().StringVarP(&o.format, "output", "o", "", "output format: "+strings.Join(o.formats, ", ")+" (default: text)")
	// cannot fail: the flag exists
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(o.formats, cobra.ShellCompDirectiveNoFileComp))
	c.PreRunE = func(*cobra.Command, []string) error { return cmdline.CheckFormat(o.format, "", o.formats...) }
}

// listFlags adds -o, and --no-headers for a command that prints a list.
func (o *output) listFlags(c *cobra.Command, more ...string) {
	o.flags(c, more...)
	c.Flags().BoolVar(&o.noHeaders, "no-headers", false, "print the table without its header")
}

func (o *output) wide() bool { return o.format == asWide }

// print writes v as JSON or YAML if -o asks for that. Otherwise it calls the function in its last parameter, which
// writes the text form for people.
func (a *app) print(o *output, v any, people func() error) error {
	switch o.format {
	case asJSON:
		return cmdline.JSON(a.streams.Out, v, "    ")
	case asYAML:
		text, err := yaml.Marshal(v)
		if err != nil {
			return err
		}
		_, err = a.streams.Out.Write(text)
		return err
	}
	return people()
}

// fields prints names and their values.
func (a *app) fields(rows [][]string) error { return table.Write(a.streams.Out, nil, rows) }

// list prints rows under a heading. If there are no rows, it prints the message in its last parameter instead. That
// message goes to stderr, as in kubectl, so that no script takes it for a row.
func (a *app) list(o *output, heading []string, rows [][]string, none string) error {
	switch {
	case len(rows) == 0:
		fmt.Fprintln(a.streams.ErrOut, none)
		return nil
	case o.noHeaders:
		heading = nil
	}
	return table.Write(a.streams.Out, heading, rows)
}

// note prints a line on standard error, with control characters made harmless.
func (a *app) note(text string) { fmt.Fprintln(a.streams.ErrOut, table.Printable(text)) }
