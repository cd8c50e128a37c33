package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/internal/buildinfo"
)

// The linker sets these for a release. If they are empty, as after a plain go build, the version and the commit come
// from Go's build information.
var (
	version = ""
	commit  = ""
)

func (a *app) newVersionCommand() *cobra.Command {
	out := &output{}
	c := &cobra.Command{
		Use: "version", Short: "Print the version of this program", Args: exactArgs(0, "no argument"),
		RunE: func(*cobra.Command, []string) error {
			return a.print(out, buildinfo.Of(version, commit), a.printVersion)
		},
	}
	out.flags(c)
	return c
}

func (a *app) printVersion() error {
	v := buildinfo.Of(version, commit)
	_, err := fmt.Fprintf(a.streams.Out, "captf %s (commit %s, %s)\n", v.Version, v.Commit, v.Go)
	return err
}
