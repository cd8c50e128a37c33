package main

import (
	"cmp"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/naming"
)

// This file reads the command line of a launch that may name several stacks.

const defaultConcurrency = 8

var (
	// takingSeveral has the operations that may have several stacks.
	takingSeveral = []naming.Op{naming.Plan, naming.Apply, naming.Drift, naming.Recover}
	// ofChoice has the flags that are for the command as a whole. They are not passed on as typed to each stack's launch.
	ofChoice = []string{"all", "changed", "concurrency", "approve", "output"}
	// withoutTable has the flags that cannot be used with several stacks, because the closing table could not show their
	// outcome.
	withoutTable = []string{"destroy", "detach", "dry-run"}
	// forOneStack has the flags whose value can be right for only one stack.
	forOneStack = []string{
		"backend-config", "cluster-name", "file", "folder-name", "module", "output-name", "plan-json", "replace", "root", "sensitive-output",
		"target", stackfile.VarFrom, "workspace",
	}
)

// approvals is the flag --approve, and remembers each of its values.
type approvals struct {
	pflag.Value
	all []string
}

func (a *approvals) Set(value string) error {
	a.all = append(a.all, value)
	return a.Value.Set(value)
}

func approvalsIn(flags *pflag.FlagSet) []string {
	if flag := flags.Lookup("approve"); flag != nil {
		if given, remembers := flag.Value.(*approvals); remembers {
			return given.all
		}
	}
	return nil
}

// allowSeveral lets an operation of captf launch take several stacks. It then calls run in place of its own function.
func allowSeveral(c *cobra.Command, op naming.Op, run func(*cobra.Command) error) {
	flags := c.Flags()
	flags.Bool("all", false, "choose every stack of "+stackfile.Name)
	if op == naming.Plan || op == naming.Apply {
		flags.Bool("changed", false, "choose the stacks of "+stackfile.Name+" that have changed since their last apply")
	}
	if op == naming.Plan {
		flags.Bool("require-approval", false, "with --changed, also choose the stacks that do not require an approval yet, as an apply with this flag does")
	}
	flags.Int("concurrency", defaultConcurrency, "the `number` of stacks that are worked on at once")
	flags.Lookup("output").Usage = "json prints the outcome, or with --dry-run the Job, as JSON; markdown prints a comment for a pull request (default: text)"
	if approve := flags.Lookup("approve"); approve != nil {
		approve.Value = &approvals{Value: approve.Value}
		approve.Usage += "; STACK=HASH also chooses that stack, and is repeatable"
	}
	c.Use += "..."
	checkOne, runOne := c.Args, c.RunE
	c.Args = func(c *cobra.Command, args []string) error {
		if op == naming.Plan && c.Flags().Changed("require-approval") && !isOn(c.Flags(), "changed") {
			return cmdline.Usagef("--require-approval only helps a plan to choose stacks: add --changed, or leave it to the apply")
		}
		if wantsTable(c.Flags()) {
			return nil
		}
		return checkOne(c, args)
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if wantsTable(c.Flags()) {
			return run(c)
		}
		return runOne(c, args)
	}
}

// wantsTable reports whether a parsed command line is one for several stacks, even if it chooses only one.
func wantsTable(flags *pflag.FlagSet) bool {
	if flags.Lookup("concurrency") == nil { // the command has not been through allowSeveral
		return false
	}
	format, _ := flags.GetString("output")
	namesStack := func(approval string) bool { return strings.Contains(approval, "=") }
	return flags.NArg() > 1 || isOn(flags, "all") || isOn(flags, "changed") || format == asMarkdown || slices.ContainsFunc(approvalsIn(flags), namesStack)
}

// isOn reports whether the command has this switch, and it is true.
func isOn(flags *pflag.FlagSet, name string) bool {
	on, _ := flags.GetBool(name)
	return on
}

// choice is a command line for several stacks.
type choice struct {
	op   naming.Op
	file *stackfile.File // nil if there is none
	// names has the chosen stacks, each after those that it reads.
	names       []string
	onlyChanged bool
	// requiresApproval is true with --require-approval. A stack that does not require an approval yet then counts as changed.
	requiresApproval bool
	hashes           map[string]string // of --approve, by stack
	asks             bool              // each apply asks a person
	concurrency      int
	format           string
	// flags has the typed flags that each stack's launch gets. global has those of them that every command of captf takes.
	flags, global []string
}

// choose reads the command line of a launch for which [wantsTable] is true.
func (a *app) choose(c *cobra.Command) (*choice, error) {
	flags := c.Flags()
	_, op := stackfile.Declared(c.Annotations)
	ch := &choice{op: op, onlyChanged: isOn(flags, "changed"), requiresApproval: isOn(flags, "require-approval")}
	ch.concurrency, _ = flags.GetInt("concurrency")
	ch.format, _ = flags.GetString("output")
	if ch.concurrency < 1 {
		return nil, cmdline.Usagef("--concurrency %d: want 1 or more", ch.concurrency)
	}
	err := cmp.Or(cmdline.CheckNotEmpty(flags), cmdline.CheckFormat(ch.format, "", asJSON, asMarkdown))
	if err == nil {
		ch.file, err = a.readStackFile(a.stackFile)
	}
	if err == nil {
		err = ch.takeHashes(approvalsIn(flags))
	}
	if err == nil {
		err = ch.takeNames(flags.Args(), isOn(flags, "all"))
	}
	if err != nil {
		return nil, err
	}
	ch.asks = op == naming.Apply && len(ch.hashes) == 0 && !isOn(flags, "auto-approve")
	if ch.asks && !cmdline.Keyboard(a.streams.In) {
		return nil, cmdline.Usagef("apply cannot ask, because standard input is no terminal: add --auto-approve, or --approve STACK=HASH")
	}
	namesOne := len(ch.names) == 1 && flags.NArg()+len(ch.hashes) > 0
	return ch, ch.takeFlags(c, a.args, namesOne)
}

// nameOf returns the name under which the stack file lists the stack of an argument, or else the argument.
func (ch *choice) nameOf(arg string) string {
	if ch.file != nil {
		if listed := stackOf(ch.file, arg); listed != nil {
			return listed.Name
		}
	}
	return arg
}

func (ch *choice) takeHashes(approvals []string) error {
	ch.hashes = map[string]string{}
	for _, approval := range approvals {
		name, hash, _ := strings.Cut(approval, "=")
		if name == "" || !runflag.IsPlanHash(hash) {
			return cmdline.Usagef("--approve %q: want STACK=HASH, as launch plan prints it for several stacks", approval)
		}
		name = ch.nameOf(name)
		if cmp.Or(ch.hashes[name], hash) != hash {
			return cmdline.Usagef("--approve has two hashes for %s", name)
		}
		ch.hashes[name] = hash
	}
	return nil
}

// takeNames sets the chosen stacks: those of --approve, of the arguments, or else all of the file.
func (ch *choice) takeNames(args []string, all bool) error {
	named := map[string]bool{}
	for _, arg := range args {
		named[ch.nameOf(arg)] = true
	}
	approved := slices.Sorted(maps.Keys(ch.hashes))
	switch {
	case all && (len(args) > 0 || ch.onlyChanged):
		return cmdline.Usagef("--all cannot be combined with names or with --changed")
	case len(approved) > 0 && (all || ch.onlyChanged || len(args) > 0 && !slices.Equal(approved, slices.Sorted(maps.Keys(named)))):
		return cmdline.Usagef("--approve STACK=HASH applies exactly the stacks that it names: leave out other names, --all and --changed")
	case (all || ch.onlyChanged) && ch.file == nil:
		return cmdline.Usagef("--all and --changed choose among the stacks of %s, and this command has no such file", stackfile.Name)
	case len(args)+len(approved) == 0 && !all && !ch.onlyChanged:
		return cmdline.Usagef("want a STACK, or --all")
	}
	for _, name := range approved {
		named[name] = true
	}
	if ch.file != nil {
		takesAll := len(named) == 0
		for _, s := range ch.file.Stacks {
			if takesAll || named[s.Name] {
				ch.names = append(ch.names, s.Name)
			}
			delete(named, s.Name)
		}
	}
	for _, unlisted := range slices.Sorted(maps.Keys(named)) {
		if ch.file != nil && (ch.op == naming.Plan || ch.op == naming.Apply) { // its own launch would refuse it too, but only after other stacks have run
			return cmdline.Usage(ch.file.Lacks(unlisted))
		}
		ch.names = append(ch.names, unlisted)
	}
	return nil
}

// takeFlags finds the flags for each stack's launch in args, the whole command line. It keeps their order, in which the
// variables override each other. namesOne is true if the person has named a single stack.
func (ch *choice) takeFlags(c *cobra.Command, args []string, namesOne bool) error {
	known := pflag.NewFlagSet("", pflag.ContinueOnError)
	known.AddFlagSet(c.Flags())
	var refusal error
	err := known.ParseAll(args, func(flag *pflag.Flag, value string) error {
		if slices.Contains(ofChoice, flag.Name) || ch.op == naming.Plan && flag.Name == "require-approval" {
			return nil
		}
		refusal = cmp.Or(refusal, ch.checkFlag(relaunch.Flag{Name: flag.Name, Value: value}, namesOne))
		arg := "--" + flag.Name + "=" + value
		if flag.NoOptDefVal != "" && value == flag.NoOptDefVal {
			arg = "--" + flag.Name
		}
		ch.flags = append(ch.flags, arg)
		if c.Root().PersistentFlags().Lookup(flag.Name) != nil {
			ch.global = append(ch.global, arg)
		}
		return nil
	})
	return cmp.Or(err, refusal)
}

func (ch *choice) checkFlag(f relaunch.Flag, namesOne bool) error {
	switch {
	case slices.Contains(withoutTable, f.Name):
		return cmdline.Usagef("--%s takes one STACK, and neither -o markdown nor --approve STACK=HASH", f.Name)
	case f.Name == "recorded" && ch.onlyChanged:
		return cmdline.Usagef("--recorded cannot be combined with --changed, which is about other inputs than the recorded ones")
	case namesOne && !ch.onlyChanged:
	case slices.Contains(forOneStack, f.Name):
		return cmdline.Usagef("--%s fits only one stack: name that stack alone", f.Name)
	case f.NamesFile():
		if info, err := os.Stat(f.Value); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return cmdline.Usagef("--%s %s can be read only once, so only one stack would get it: name a regular file", f.Name, f.Value)
		}
	}
	return nil
}

// launchOf returns the arguments of captf with which a stack is launched alone.
func (ch *choice) launchOf(name string) []string {
	args := slices.Concat([]string{"launch", string(ch.op), name}, ch.flags)
	if hash := ch.hashes[name]; hash != "" {
		args = append(args, "--approve="+hash)
	}
	return args
}
