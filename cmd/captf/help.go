package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// examples has the examples of each command, by its path and without the program's name. Launch has its own.
var examples = map[string][]string{
	"":              {"launch plan prod -f envs/prod --image IMAGE", "launch apply prod -f envs/prod --image IMAGE", "status"},
	"approve":       {"approve hello", "approve hello --hash HASH"},
	"debug":         {"debug prod", "debug job/demo-apply -v .:/src", "debug prod --pod --keep clone"},
	"doctor":        {"doctor prod"},
	"history":       {"history prod", "history prod -o wide"},
	"image":         {"image check registry.example/modules/network:1.4"},
	"image check":   {"image check registry.example/modules/network:1.4", "image check image.tar"},
	"lease":         {"lease show prod"},
	"lease show":    {"lease show", "lease show prod"},
	"lock":          {"lock show prod", "lock release prod"},
	"lock release":  {"lock release prod", "lock release prod --foreign --id ID"},
	"lock show":     {"lock show prod", "lock show --suffix SUFFIX"},
	"logs":          {"logs prod", "logs prod -f", "logs prod RUN"},
	"output":        {"output prod", "output prod vpc_id --raw"},
	"plan":          {"launch plan prod -f envs/prod", "plan show prod"},
	"plan show":     {"plan show prod", "plan show prod --hash HASH -o markdown", "plan show prod --drift"},
	"stacks":        {"stacks", "stacks --changed -o json"},
	"state":         {"state ls", "state show prod", "launch exec prod -- state list"},
	"state backup":  {"state backup prod"},
	"state backups": {"state backups prod"},
	"state diff":    {"state diff prod@12 prod", "state diff prod terraform.tfstate"},
	"state explain": {"state explain prod", "state explain errored.tfstate"},
	"state forget":  {"state forget prod", "state forget --suffix SUFFIX --yes"},
	"state ls":      {"state ls", "state ls -A"},
	"state pull":    {"state pull prod", "state pull prod@12"},
	"state purge":   {"state purge prod"},
	"state push":    {"state push prod terraform.tfstate"},
	"state recover": {"state recover prod", "state recover prod --import aws_vpc.main=vpc-0a1b2c3d", "state recover prod --dismiss aws_vpc.main"},
	"state rescue":  {"state rescue prod"},
	"state show":    {"state show prod"},
	"status":        {"status", "status prod", "status -o json"},
	"version":       {"version", "version -o json"},
}

// addExamples gives the command with this path, and all commands below it, their examples.
func (a *app) addExamples(c *cobra.Command, path string) {
	c.Example = cmdline.Examples(a.name, examples[path])
	for _, sub := range c.Commands() {
		a.addExamples(sub, strings.TrimSpace(path+" "+sub.Name()))
	}
}

// plainValue is the value of a flag without its optional methods.
type plainValue struct{ pflag.Value }

// withPlainSwitches makes a help show a switch by its name alone. pflag would add "[=true|false]" to each.
func withPlainSwitches(help func(*cobra.Command, []string)) func(*cobra.Command, []string) {
	return func(c *cobra.Command, args []string) {
		plain := func(f *pflag.Flag) {
			if f.Value.Type() == "bool" {
				f.Value = plainValue{f.Value}
			}
		}
		c.LocalFlags().VisitAll(plain)
		c.InheritedFlags().VisitAll(plain)
		help(c, args)
	}
}

// addUnder adds commands that the help lists under one heading.
func addUnder(root *cobra.Command, heading string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: heading, Title: heading + ":"})
	for _, c := range commands {
		c.GroupID = heading
	}
	root.AddCommand(commands...)
}
