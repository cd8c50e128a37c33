package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// stackView is one row of captf stacks. A field is empty if the file does not set it.
type stackView struct {
	Name      string `json:"name"`
	Context   string `json:"context"`
	Namespace string `json:"namespace"`
}

func (a *app) newStacksCommand() *cobra.Command {
	out := &output{}
	c := &cobra.Command{
		Use: "stacks", Short: "List the stacks of " + stackfile.Name + " in its order, without asking a cluster",
		Args: exactArgs(0, "no argument"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(*cobra.Command, []string) error {
			file, err := a.readStackFile(a.stackFile)
			if file == nil {
				return cmp.Or(err, cmdline.Usagef("there is no %s in this folder, or above it in its repository", stackfile.Name))
			}
			a.note("using " + file.Path)
			var views []stackView
			var rows [][]string
			for _, s := range file.Stacks {
				v := stackView{s.Name, s.Value("context"), s.Value("namespace")}
				views, rows = append(views, v), append(rows, []string{v.Name, v.Context, v.Namespace})
			}
			return a.print(out, views, func() error { return a.list(out, []string{"STACK", "CONTEXT", "NAMESPACE"}, rows, "") })
		},
	}
	out.listFlags(c)
	return c
}

// statusOfFile prints the status of each stack of a file. A place that cannot be read fails the command, but hides no other.
func (a *app) statusOfFile(ctx context.Context, file *stackfile.File, out *output) error {
	a.note("using " + file.Path)
	a.file, a.typed = file, a.programs().captf
	names := map[place][]string{}
	for _, s := range file.Stacks {
		names[placeOf(&s)] = append(names[placeOf(&s)], s.Name)
	}
	byName := map[string]statusView{}
	var failures []error
	views := []statusView{}
	for _, s := range file.Stacks {
		if at := placeOf(&s); names[at][0] == s.Name {
			if err := a.addStatusIn(ctx, at, names[at], byName); err != nil {
				failures = append(failures, fmt.Errorf("%s: %w", strings.Join(names[at], ", "), err))
			}
		}
		if v, isRead := byName[s.Name]; isRead {
			views = append(views, v)
		}
	}
	if len(views) == 0 {
		return errors.Join(failures...)
	}
	return errors.Join(append(failures, a.print(out, views, func() error { return a.statusTable(out, views, true) }))...)
}

// addStatusIn adds the rows of the named stacks of one place to byName, also for those that were never launched.
func (a *app) addStatusIn(ctx context.Context, at place, names []string, byName map[string]statusView) error {
	flags, there := *a.flags, *a
	flags.overrides.CurrentContext = cmp.Or(flags.overrides.CurrentContext, at.context)
	flags.overrides.Context.Namespace = at.namespace
	there.flags = &flags
	cl, err := there.connect()
	if err != nil {
		return err
	}
	if a.flags.overrides.CurrentContext == "" && at.context != "" {
		cl.captf += " --context=" + shell.Quote(at.context)
	}
	stacks, err := cl.inventory().Stacks(ctx)
	if err != nil {
		return err
	}
	stacks = slices.DeleteFunc(stacks, func(s *inventory.Stack) bool { return !slices.Contains(names, s.Object.Name) })
	views, err := cl.statusOf(ctx, stacks...)
	if err != nil {
		return err
	}
	for _, name := range names {
		o := naming.Object{Kind: naming.Cluster, Namespace: cl.namespace, Name: name}
		byName[name] = statusView{object: o, Object: inventory.Name(o), Namespace: o.Namespace, Suffix: naming.Suffix(o)}
	}
	for _, v := range views {
		byName[v.object.Name] = v
	}
	return nil
}
