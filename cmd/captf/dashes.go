package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// terraformFlags maps a flag of Terraform that a command of captf lacks to the advice on what to do instead. An empty
// text means that the flag is ignored, because captf always behaves as it asks.
var terraformFlags = map[string]string{
	"no-color":          "",
	"compact-warnings":  "leave it out",
	"input":             "a Job cannot ask for variables: use --var",
	"lock":              "a Job always takes the lock: use --lock-timeout",
	"out":               "launch plan prints a hash, and launch apply --approve HASH applies that plan",
	"json":              "use -o json",
	"chdir":             "name the folder with -f",
	"state":             "bring a state file in with captf state push",
	"backend-config":    "only the operations of launch take it",
	"destroy":           "use launch destroy, or launch plan --destroy",
	"refresh-only":      "use launch refresh or launch drift",
	"detailed-exitcode": "use launch drift --fail-on-drift",
	"auto-approve":      "only launch apply and launch destroy ask",
	"force":             "leave it out",
}

// withDoubleDashes lets a flag be written with one dash, as for Terraform. Otherwise -no-color would mean
// -n o-color, and the command would act on another namespace.
func withDoubleDashes(root *cobra.Command, args []string) (fixed []string, err error) {
	c, _, _ := root.Find(args)
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlagSet(c.LocalFlags())
	flags.AddFlagSet(c.InheritedFlags())
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" || arg == cobra.ShellCompRequestCmd {
			return slices.Concat(fixed, args[i:]), nil
		}
		text := strings.TrimLeft(arg, "-")
		name, _, hasValue := strings.Cut(text, "=")
		flag := flags.Lookup(name)
		switch advice, known := terraformFlags[name]; {
		case text == arg:
			flag = nil
		case len(name) == 1:
			flag = flags.ShorthandLookup(name)
		case flag != nil:
			arg = "--" + text
		case known && (advice == "" || text == "input=false"):
			continue
		case known:
			return nil, cmdline.Usagef("-%s is a flag of Terraform that this command does not have: %s", name, advice)
		}
		if fixed = append(fixed, arg); flag != nil && !hasValue && flag.NoOptDefVal == "" && i+1 < len(args) {
			i++
			fixed = append(fixed, args[i]) // copy the flag's value unchanged, even if it starts with a dash
		}
	}
	return fixed, nil
}
