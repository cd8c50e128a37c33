package launchcmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/naming"
)

// examples has the examples of each command, without the program's name.
var examples = map[string][]string{
	"launch": {
		"launch plan prod -f envs/prod --image IMAGE",
		"launch apply prod -f envs/prod --image IMAGE",
		"launch drift prod",
	},
	"apply": {
		"launch apply prod -f envs/prod --image IMAGE --env-from-secret cloud",
		"launch apply prod -f envs/prod --var-file prod.tfvars",
		"launch apply prod -f envs/prod --approve HASH",
		"launch apply --changed",
		"launch apply --approve network=HASH --approve app=HASH",
	},
	"plan": {
		"launch plan prod -f envs/prod --image IMAGE --env-from-secret cloud",
		"launch plan prod -f envs/prod --var replicas=3",
		"launch plan prod --destroy",
		"launch plan --changed -o markdown",
	},
	"refresh": {"launch refresh prod", "launch refresh prod --target module.network"},
	"drift":   {"launch drift prod", "launch drift --all --fail-on-drift"},
	"destroy": {"launch destroy prod", "launch destroy prod --approve HASH"},
	"recover": {"launch recover prod", "launch recover prod --on-unknown stop"},
	"restore": {"launch restore prod --backup NAME"},
	"exec": {
		"launch exec prod -- state list",
		"launch exec prod -- state mv aws_vpc.old aws_vpc.main",
		"launch exec prod -f envs/prod -- import aws_vpc.main vpc-0a1b2c3d",
	},
	"attach": {"launch attach prod", "launch attach JOB"},
	"cancel": {"launch cancel prod", "launch cancel JOB"},
}

// flagGroups divides the flags of the operations into the sections of the help. The sections, and the flags in each,
// are printed in this order.
var flagGroups = []struct {
	title string
	names string
}{
	{"Common flags", "backup all changed file recorded image var var-file var-from env-from-secret approve auto-approve destroy fail-on-drift"},
	{"What to run", `target replace refresh parallelism include folder-name root module output-name sensitive-output
		pass-env backend-config workspace cli-config lineage`},
	{"Safety", `require-approval policy guard-deletes plan-json diff answer-timeout on-unknown adopt-by-name retries checkpoint receipts
		lock-timeout deadline grace wait-for-lock runtime`},
	{"The Job", `service-account memory cpu spot job-patch provider-cache runner-image image-pull-policy image-pull-secret
		concurrency keep-root note dry-run detach output cluster-name help`},
}

// helpWidth is the column at which the description of a flag is wrapped.
const helpWidth = 120

// describe gives launch and its subcommands their examples, and the operations their grouped flags. It asks
// for the program's name only when help is printed, because the name may depend on flags.
func describe(launch *cobra.Command, program func() string) {
	plainUsage := launch.UsageFunc()
	launch.SetUsageFunc(func(c *cobra.Command) error {
		if c.Example == "" {
			c.Example = cmdline.Examples(program(), examples[c.Name()])
		}
		op, err := naming.ParseOp(c.Name())
		if err != nil {
			return plainUsage(c) // the other commands have few flags
		}
		hideRefusedFlags(c.Flags(), op)
		return printUsage(c)
	})
}

// hideRefusedFlags takes the flags that an operation refuses out of its help. They are still parsed,
// because releases have accepted them, and so that the error can say which operations take them.
func hideRefusedFlags(flags *pflag.FlagSet, op naming.Op) {
	uses := map[string]naming.Scope{
		"target":  {Targets: []string{"address"}},
		"replace": {Replace: []string{"address"}},
		"refresh": {SkipRefresh: true},
	}
	for name, scope := range uses {
		flags.Lookup(name).Hidden = scope.Validate(op) != nil
	}
}

// printUsage prints the examples of an operation, and then its flags in groups.
func printUsage(c *cobra.Command) error {
	var text strings.Builder
	fmt.Fprintf(&text, "Usage:\n  %s\n\nExamples:\n%s\n", c.UseLine(), c.Example)
	// left has the flags that no group has printed yet. Any that remain, such as those of a program that embeds the
	// command, go under "Other flags".
	left := map[string]*pflag.Flag{}
	c.LocalFlags().VisitAll(func(flag *pflag.Flag) { left[flag.Name] = flag })
	for _, group := range flagGroups {
		var flags pflag.FlagSet
		for name := range strings.FieldsSeq(group.names) {
			if left[name] != nil {
				flags.AddFlag(left[name])
				delete(left, name)
			}
		}
		printFlags(&text, group.title, &flags)
	}
	others := pflag.FlagSet{SortFlags: true}
	for _, flag := range left {
		others.AddFlag(flag)
	}
	printFlags(&text, "Other flags", &others)
	printFlags(&text, "Global Flags", c.InheritedFlags())
	_, err := io.WriteString(c.OutOrStderr(), text.String())
	return err
}

func printFlags(text *strings.Builder, title string, flags *pflag.FlagSet) {
	if flags.HasAvailableFlags() {
		fmt.Fprintf(text, "\n%s:\n%s", title, flags.FlagUsagesWrapped(helpWidth))
	}
}
