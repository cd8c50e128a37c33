package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// equivalents maps commands that users know from terraform, kubectl and gh to the command of captf to suggest instead.
var equivalents = map[string]string{
	"describe":               "doctor STACK",
	"force-unlock":           "lock release STACK",
	"get":                    "status",
	"import":                 "launch exec STACK -f DIR -- import ADDRESS ID",
	"init":                   "launch plan STACK -f DIR --image IMAGE",
	"list":                   "status",
	"providers":              "launch exec STACK -- providers",
	"resume":                 "doctor STACK",
	"show":                   "plan show STACK",
	"state mv":               "launch exec STACK -- state mv FROM TO",
	"state replace-provider": "launch exec STACK -- state replace-provider FROM TO",
	"state rm":               "launch exec STACK -- state rm ADDRESS",
	"taint":                  "launch exec STACK -- taint ADDRESS",
	"untaint":                "launch exec STACK -- untaint ADDRESS",
	"validate":               "launch plan STACK -f DIR",
	"watch":                  "launch attach STACK",
}

// unknown returns the usage error for an unknown subcommand. If no subcommand is given, it prints the help instead.
func (a *app) unknown(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	typed := c.CommandPath() + " " + args[0]
	equivalent := equivalents[strings.TrimPrefix(typed, a.name+" ")]
	if equivalent != "" {
		return cmdline.Usagef("unknown command %q: use %s %s", typed, a.name, equivalent)
	}
	return cmdline.Usagef("unknown command %q: %s -h lists the commands", typed, c.CommandPath())
}

// flagError reports a flag that cannot be parsed. If the flag follows an unknown subcommand, it reports that subcommand
// instead.
func (a *app) flagError(c *cobra.Command, err error) error {
	if c.HasSubCommands() && c.Flags().NArg() > 0 {
		return a.unknown(c, c.Flags().Args())
	}
	return cmdline.Usage(err)
}

// launchMeant recognises an operation that lacks the word launch, as in "apply prod -f envs/prod", and returns the
// corrected arguments. For any other command line it returns nil.
func launchMeant(root *cobra.Command, args []string) []string {
	found, _, _ := root.Find(args)
	words := positions(root, args)
	if !found.HasSubCommands() || len(words) == 0 {
		return nil
	}
	at := words[0]
	operation, rest, _ := root.Find([]string{"launch", args[at]})
	if len(rest) > 0 {
		return nil
	}
	operands := len(positions(operation, args)) - 1
	wantsHelp := slices.Contains(args, "-h") || slices.Contains(args, "--help")
	if found != root {
		// "plan" is also a command of its own. Leave it to that command to print its help, or the error for a mistyped
		// "plan show STACK".
		alone := at == len(args)-1
		if alone || wantsHelp || operands > 1 {
			return nil
		}
	}
	meant := []string{"launch", args[at]}
	choosesStacks := slices.Contains(args, "--all") || slices.Contains(args, "--changed")
	if operands == 0 && !wantsHelp && !choosesStacks {
		meant = append(meant, "STACK")
	}
	return slices.Concat(args[:at], meant, args[at+1:])
}

// positions returns the indexes of the arguments before any -- that are neither flags of c nor their values.
func positions(c *cobra.Command, args []string) (indexes []int) {
	var flags pflag.FlagSet
	flags.AddFlagSet(c.LocalFlags())
	flags.AddFlagSet(c.InheritedFlags())
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name := strings.TrimLeft(args[i], "-")
		if name == args[i] {
			indexes = append(indexes, i)
			continue
		}
		flag := flags.Lookup(name)
		if len(name) == 1 {
			flag = flags.ShorthandLookup(name)
		}
		if flag != nil && flag.NoOptDefVal == "" {
			i++ // skip the flag's value
		}
	}
	return indexes
}
