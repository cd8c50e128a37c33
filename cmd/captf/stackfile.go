package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

const withoutFile = "--" + cmdline.StackFileFlag + "=" + cmdline.NoStackFile

// readStackFile returns the file that the value of --stack-file chooses, or nil if there is none.
func (a *app) readStackFile(named string) (*stackfile.File, error) {
	if a.shared != nil {
		return a.shared.file, nil
	}
	if named == cmdline.NoStackFile {
		return nil, nil
	}
	path := named
	if path == "" {
		var err error
		path, err = stackfile.Find()
		if err != nil {
			return nil, cmdline.Usage(err)
		}
	}
	if path == "" {
		return nil, nil
	}
	all := &pflag.FlagSet{}
	addFlagsBelow(all, a.trial().newRootCommand())
	file, err := stackfile.Read(path, all.Lookup)
	if err != nil {
		return nil, cmdline.Usage(err)
	}
	return file, nil
}

// addFlagsBelow adds the flags of c and of all commands below it. Of several with one name it keeps the first, and those
// of launch come first.
func addFlagsBelow(all *pflag.FlagSet, c *cobra.Command) {
	if apply, _, _ := c.Find([]string{"launch", "apply"}); !c.HasParent() {
		addFlagsBelow(all, apply)
	}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if all.Lookup(f.Name) == nil {
			all.AddFlag(&pflag.Flag{Name: f.Name, Value: f.Value}) // without its shorthand, which two may share
		}
	})
	for _, sub := range c.Commands() {
		addFlagsBelow(all, sub)
	}
}

// trial returns an app whose flags can be parsed without any effect on this one.
func (a *app) trial() *app { return &app{name: a.name, streams: a.streams, flags: newConfigFlags()} }

// withStackFile returns the arguments with the flags that the stack file has for the stack which they name, and marks
// those flags in c, the command that they call.
func (a *app) withStackFile(c *cobra.Command, args []string) ([]string, error) {
	trial := a.trial()
	parsed, rest, _ := trial.newRootCommand().Find(args)
	use, op := stackfile.Declared(parsed.Annotations)
	if use == "" || parsed.ParseFlags(rest) != nil || parsed.Flags().NArg() == 0 || cmdline.CheckNotEmpty(parsed.Flags()) != nil {
		return args, nil // the command reports what is wrong, or prints its help
	}
	if wantsTable(parsed.Flags()) {
		return args, nil // each stack gets a command line of its own
	}
	file, err := a.readStackFile(trial.stackFile)
	if file == nil {
		return args, err
	}
	command := stackfile.Command{Given: parsed.Flags(), Op: op}
	stack, err := namedIn(file, use, parsed.Flags())
	if err != nil || stack == nil && use == stackfile.ReadsSources { // it names a file or an address
		return args, err
	}
	a.listed = stack
	note, changes := "", use == stackfile.Changes
	if stack == nil {
		stack, note = &file.Unlisted, file.Lacks(parsed.Flags().Arg(0)).Error()+", so only its default context and namespace count"
		err = checkUnlisted(file, command, changes)
	} else if contradiction := stack.Contradiction(command); contradiction != nil && changes {
		err = fmt.Errorf("%w: for another stack of that name give %s, and only for the file's own leave the flag out", contradiction, withoutFile)
	}
	supplied, unresolved := stack.Flags(command)
	if err := cmp.Or(err, unresolved); err != nil {
		return nil, cmdline.Usage(err)
	}
	if trial.stackFile == "" && stack.Name != "" {
		supplied = append(supplied, "--"+cmdline.StackFileFlag+"="+file.Path) // for the launch's record of its command
	}
	for _, arg := range supplied {
		name, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		cmdline.MarkSupplied(c.Flag(name), value)
	}
	a.file, a.typed = file, trial.programs().captf
	if a.among != nil && a.among.Survey != nil {
		return slices.Concat(supplied, args), nil // a check for changes prints no note about the file's flags
	}
	if a.listed != nil {
		note = "using " + file.Path + ": " + strings.Join(trial.choices(stack, command), ", ")
	}
	a.note(note)
	return slices.Concat(supplied, args), nil
}

// choices says where a command for a listed stack works, and with what. A pull request can change each of these in the
// stack file, so the log of its pipeline has to show them. a has parsed the typed flags.
func (a *app) choices(stack *stackfile.Stack, c stackfile.Command) []string {
	overrides := a.flags.overrides
	overrides.CurrentContext = stack.Chosen(c, "context")
	overrides.Context.Namespace = stack.Chosen(c, "namespace")
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(a.flags.rules, &overrides)
	config, _ := loader.RawConfig() // the command reports what is wrong with the kubeconfig
	namespace, _, _ := loader.Namespace()
	all := []string{"context " + table.OrDash(cmp.Or(overrides.CurrentContext, config.CurrentContext)), "namespace " + table.OrDash(cmp.Or(overrides.Context.Namespace, namespace))}
	if c.Op == "" {
		return all
	}
	const recorded = "as recorded"
	account := recorded
	if c.PlansOrApplies() && !c.IsRecorded() {
		account = launch.DefaultServiceAccount
	}
	all = append(all, "image "+cmp.Or(stack.Chosen(c, "image"), recorded), "account "+cmp.Or(stack.Chosen(c, "service-account"), account))
	for _, key := range []string{"runner-image", "job-patch"} { // these can run other code too
		if value := stack.Chosen(c, key); value != "" {
			all = append(all, key+" "+value)
		}
	}
	return all
}

// checkUnlisted refuses a command for a stack that the file lacks, if it could begin that stack, or could change one of
// the same name in a namespace that nobody has chosen.
func checkUnlisted(file *stackfile.File, c stackfile.Command, changes bool) error {
	lacks := file.Lacks(c.Given.Arg(0))
	hasOwnNamespace := func(s stackfile.Stack) bool { return s.Value("namespace") != file.Unlisted.Value("namespace") }
	switch {
	case c.PlansOrApplies():
		return fmt.Errorf("%w: add it there, or give %s", lacks, withoutFile)
	case changes && !c.Given.Changed("namespace") && slices.ContainsFunc(file.Stacks, hasOwnNamespace):
		return fmt.Errorf("%w, and its stacks have namespaces of their own: say with -n where this one is", lacks)
	}
	return nil
}

// namedIn returns the stack of the file that a parsed command names, or nil.
func namedIn(file *stackfile.File, use stackfile.Use, parsed *pflag.FlagSet) (*stackfile.Stack, error) {
	first := stackOf(file, parsed.Arg(0))
	if use != stackfile.ReadsSources {
		return first, nil
	}
	second := stackOf(file, parsed.Arg(1))
	if first != nil && second != nil && first.KubeTarget() != second.KubeTarget() {
		return nil, cmdline.Usagef("%s has %s and %s in different contexts or namespaces: pull one of the states into a file first", file.Path, first.Name, second.Name)
	}
	return cmp.Or(first, second), nil
}

// stackOf returns the stack that an argument means, or nil. That may also name a copy of its state, or one of its Jobs.
func stackOf(file *stackfile.File, arg string) *stackfile.Stack {
	name, _, _ := strings.Cut(strings.TrimPrefix(arg, "job/"), "@")
	target, err := inventory.ParseTarget(name)
	if err != nil || target.Resource != "" || target.Kind != "" && target.Kind != naming.Cluster {
		return nil
	}
	if stack := file.Stack(target.Name); stack != nil {
		return stack
	}
	for i, s := range file.Stacks {
		o := naming.Object{Kind: naming.Cluster, Namespace: cmp.Or(s.Value("namespace"), "default"), Name: s.Name}
		if _, isItsJob := naming.ParseJob(o, name); isItsJob {
			return &file.Stacks[i]
		}
	}
	return nil
}
