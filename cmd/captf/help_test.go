package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func newTree() *cobra.Command {
	return (&app{name: "captf", flags: newConfigFlags()}).newRootCommand()
}

// wantParses fails the test unless the line is a command with flags and arguments that it takes.
func wantParses(t *testing.T, line string) {
	t.Helper()
	c, args, _ := newTree().Find(strings.Fields(line)[1:])
	err := c.ParseFlags(args)
	if err == nil {
		err = c.ValidateArgs(c.Flags().Args())
	}
	if err != nil || c.HasSubCommands() {
		t.Errorf("%q is not a whole command: %v", line, err)
	}
}

func TestEveryCommandHasExamplesThatParse(t *testing.T) {
	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		help := c.UsageString() // launch writes its examples only now
		if !strings.Contains(c.Example, c.CommandPath()) {
			t.Errorf("%s has no example: add one in help.go", c.CommandPath())
		}
		for line := range strings.Lines(c.Example) {
			wantParses(t, line)
		}
		if strings.Contains(help, "Other flags:") {
			t.Errorf("%s has a flag that is in no group of cmd/captf/internal/launchcmd/help.go", c.CommandPath())
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}
	check(newTree())
	for _, line := range equivalents {
		wantParses(t, "captf "+line)
	}
}

func TestHelpShowsASwitchByItsName(t *testing.T) {
	for command, flag := range map[string]string{"-h": "--version", "launch apply -h": "--auto-approve", "help state forget": "--yes", "launch attach -h": "--help"} {
		var help strings.Builder
		tree := newTree()
		tree.SetOut(&help)
		tree.SetArgs(strings.Fields(command))
		if err := tree.Execute(); err != nil || !strings.Contains(help.String(), flag+" ") || strings.Contains(help.String(), "[=true") {
			t.Errorf("%s: %v\n%s", command, err, &help)
		}
	}
}

func TestOperationListsOnlyFlagsThatItTakes(t *testing.T) {
	for operation, want := range map[string]string{
		"apply": "--target --replace --refresh", "destroy": "--target --refresh", "drift": "--target", "restore": "", "exec": "",
	} {
		help := program{}.run(t, "launch", operation, "--help").out
		for _, flag := range []string{"--target", "--replace", "--refresh"} {
			if regexp.MustCompile("  "+flag+`[ \[]`).MatchString(help) != strings.Contains(want, flag) {
				t.Errorf("launch %s is wrong about %s:\n%s", operation, flag, help)
			}
		}
	}
}

func TestGuessIsAnsweredWithTheCommand(t *testing.T) {
	for typed, want := range map[string]string{
		"apply prod -f envs/prod":        "captf launch apply prod -f envs/prod",
		"plan prod -f envs/prod":         "captf launch plan prod -f envs/prod",
		"plan prod":                      "captf launch plan prod",
		"plan --changed":                 "captf launch plan --changed",
		"plan -f show":                   "captf launch plan STACK -f show",
		"-n apply destroy -auto-approve": "captf -n apply launch destroy STACK -auto-approve",
		"apply prod -var a=secret -f $b": `captf launch apply prod -var a="${VALUE_OF_a?}" -f '$b'`,
		"drift prod --token secret -n a": `captf launch drift prod --token="${TOKEN_OF_CLUSTER?}" -n a`,
		"--token=secret drift prod":      `captf --token="${TOKEN_OF_CLUSTER?}" launch drift prod`,
		"exec prod -- state list":        "captf launch exec prod -- state list",
		"apply --help":                   "captf launch apply --help",
		"state rm aws_vpc.main":          "captf launch exec STACK -- state rm ADDRESS",
		"init -upgrade":                  "captf launch plan STACK -f DIR --image IMAGE",
		"aply prod -f envs/prod":         `"captf aply": captf -h lists the commands`,
		"plan shw prod":                  `"captf plan shw": captf plan -h lists the commands`,
		"--frobnicate":                   "unknown flag: --frobnicate",
	} {
		program{}.run(t, strings.Fields(typed)...).want(t, 2, want+"\n")
	}
}
