package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/byhand"
	"github.com/captf/captf-runner/cmd/captf/internal/push"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

type pushFlags struct {
	objectFlags
	force   bool
	runtime string
}

func (a *app) newStatePushCommand() *cobra.Command {
	flags := &pushFlags{mayBeNew: true}
	c := &cobra.Command{
		Use: "push STACK FILE", Short: "Make a file the state of a stack",
		Annotations: stackfile.Changes.Annotations(),
		Long: `Make a file the state of a stack, under its lock and with the labels that its Jobs look for. FILE is a
terraform.tfstate or what state pull prints; - is standard input. The present state is
backed up first, and if it may have resources, it is replaced only with --force.`,
		ValidArgsFunction: func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 1 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return a.completeObject(c, args, typed)
		},
		Args: func(c *cobra.Command, args []string) error {
			if flags.suffix != "" {
				return exactArgs(1, "FILE with --suffix")(c, args)
			}
			return exactArgs(2, "STACK and FILE")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error { return a.push(c.Context(), flags, args) },
	}
	flags.flags(c)
	c.Flags().BoolVar(&flags.force, "force", false, "replace a state that has resources, is encrypted or is damaged")
	c.Flags().StringVar(&flags.runtime, "runtime", launch.RuntimeTofu, "tofu or terraform, whichever the stack's Jobs run; only terraform gets a state in several Secrets")
	return c
}

func (a *app) push(ctx context.Context, flags *pushFlags, args []string) error {
	if flags.runtime != launch.RuntimeTofu && flags.runtime != launch.RuntimeTerraform {
		return cmdline.Usagef("--runtime %q: want %s or %s", flags.runtime, launch.RuntimeTofu, launch.RuntimeTerraform)
	}
	cl, o, err := a.object(ctx, &flags.objectFlags, args)
	if err != nil {
		return err
	}
	path := args[len(args)-1]
	// allow twice the size of a state, since the file may be in UTF-16
	plain, err := textfile.ReadArg(path, a.streams.In, 2*state.MaxSize)
	if err != nil {
		return err
	}
	file, err := push.NewFile(plain, flags.runtime == launch.RuntimeTerraform)
	if err != nil {
		return fmt.Errorf("%s cannot be pushed: %w", path, err)
	}
	if o.Cluster, err = cl.inventory().ClusterOfNextJob(ctx, o); err != nil {
		return err
	}
	if err := o.Validate(); err != nil {
		return cmdline.Usage(err)
	}
	stack := byhand.Stack{Clients: cl.Clients, Object: o, Suffix: naming.Suffix(o), Captf: cl.captf}
	done, err := push.Request{Stack: stack, File: file, Force: flags.force}.Do(ctx)
	if len(done.Kept) > 0 {
		fmt.Fprintln(a.streams.ErrOut, "the previous state is kept in", strings.Join(done.Kept, ", "))
	}
	if err != nil {
		return fmt.Errorf("push the state of %s: %w", cl.name(o), err)
	}
	if warning := file.SizeWarning(); warning != "" && flags.runtime == launch.RuntimeTofu {
		fmt.Fprintln(a.streams.ErrOut, "warning:", warning)
	}
	for _, job := range done.Unsaved {
		fmt.Fprintf(a.streams.ErrOut, "warning: job %s could not save its state, so no apply starts; if the pushed state has its changes: %s delete job -n %s %s\n",
			job, cl.kubectl, o.Namespace, job)
	}
	for _, twin := range done.Twins {
		for _, line := range cl.describeTwin(twin) {
			a.note(line)
		}
	}
	_, err = fmt.Fprintln(a.streams.Out, table.Printable(pushed(cl.name(o), file, plain, done.Written)))
	return err
}

// describeTwin returns the warnings about another stack whose state has the same lineage as the pushed state, and so
// probably the same resources. The warnings also say whether the other stack's journal was copied to this stack, and
// whether only the other stack requires an approval.
func (cl *cluster) describeTwin(twin push.Twin) []string {
	name, target := twin.Names()
	lines := []string{fmt.Sprintf("warning: the state of %s has the same lineage, so a destroy of one may take the resources of the other; "+
		"if the stack has moved, check it with a plan, and then run `%s state forget %s -n %s`", name, cl.captf, target, cl.namespace)}
	switch {
	case twin.GivesJournal:
		lines = append(lines, fmt.Sprintf("the journal of %s has come along, and the next apply or destroy recovers from it", name))
	case twin.HasJournal:
		lines = append(lines, fmt.Sprintf("warning: the journal of %s has not come along, because that state has serial %d: an apply here may create its objects again", name, twin.Serial))
	}
	if twin.RequiresApproval {
		lines = append(lines, fmt.Sprintf("warning: %s requires an approval, and this stack does not until you launch it with --require-approval", name))
	}
	return lines
}

// countResources returns a text such as "3 resources". The parameter plain is the state as JSON. If count or for_each
// makes its number of instances differ from the number of resources, the text ends with "with 5 instances" or the like.
func countResources(resources int, plain []byte) string {
	text := fmt.Sprintf("%d %s", resources, plural.Of("resource", resources))
	objects, err := tfstate.Objects(plain)
	instances := len(slices.DeleteFunc(objects, func(o tfstate.Object) bool { return o.Data || o.Deposed != "" }))
	if err != nil || instances == resources {
		return text
	}
	return fmt.Sprintf("%s with %d %s", text, instances, plural.Of("instance", instances))
}

func pushed(object string, f push.File, plain []byte, written bool) string {
	what, content := "now has", countResources(f.Resources, plain)
	if !written {
		what = "already has"
	}
	if f.Encrypted {
		content = "encrypted"
	}
	return fmt.Sprintf("%s %s this state: serial %d, lineage %s, %s", object, what, f.Serial, f.Lineage, content)
}
