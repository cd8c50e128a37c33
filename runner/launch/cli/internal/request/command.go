package request

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/naming"
)

// keptText makes a flag that only calls a function keep its text, as the other flags do.
type keptText struct {
	pflag.Value
	text string
}

func (k *keptText) String() string { return k.text }

func (k *keptText) Set(text string) error {
	k.text = text
	return k.Value.Set(text)
}

// noteOwnFlags must run before cobra adds the program's flags, among which is --token.
func (o *Options) noteOwnFlags() {
	o.flags.VisitAll(func(f *pflag.Flag) {
		if strings.HasSuffix(f.Value.Type(), "func") {
			f.Value = &keptText{Value: f.Value}
		}
		o.ownFlags = append(o.ownFlags, f)
	})
}

// FlagsOf is a [relaunch.FlagsOf].
func FlagsOf(op naming.Op) *pflag.FlagSet {
	var flags pflag.FlagSet
	NewOptions(op).AddFlags(&flags)
	return &flags
}

// commandLine returns the command for a person who repeats the launch. It has no value of a variable, because
// only the runner sees which ones are secret.
func (o *Options) commandLine() relaunch.Command {
	ofPlan := FlagsOf(naming.Plan)
	c := relaunch.Command{Op: o.op, Exec: o.command}
	for _, f := range o.ownFlags {
		if !f.Changed || f.Name == "var" || f.Name == "var-file" { // those follow in their order
			continue
		}
		values := []string{f.Value.String()}
		if list, repeatable := f.Value.(pflag.SliceValue); repeatable {
			values = list.GetSlice()
		}
		for _, value := range values {
			c.Flags = append(c.Flags, relaunch.Flag{Name: f.Name, Value: value, Switch: f.NoOptDefVal != "", NotForPlan: ofPlan.Lookup(f.Name) == nil})
		}
	}
	for _, v := range o.variables {
		if v.isFile {
			c.Flags = append(c.Flags, relaunch.Flag{Name: "var-file", Value: v.arg})
			continue
		}
		name, value, _ := strings.Cut(v.arg, "=")
		flag := withheld(name)
		ofShell, isSet := os.LookupEnv(passenv.VariablePrefix + name)
		flag.OverridesShell = isSet && ofShell != value
		c.Flags = append(c.Flags, flag)
	}
	for i, f := range c.Flags {
		isPipe := strings.HasPrefix(f.Value, "/dev/") || strings.HasPrefix(f.Value, "/proc/")
		if namesFile(f) && isPipe { // it would be empty the second time
			c.Flags[i].Value = "FILE"
		}
	}
	return c.Attended()
}

func withheld(variable string) relaunch.Flag {
	return relaunch.Flag{Name: "var", Value: variable, Withheld: true}
}

func namesFile(f relaunch.Flag) bool {
	if f.Name == "backend-config" {
		return !strings.Contains(f.Value, "=")
	}
	return f.Value != "" && slices.Contains([]string{"file", "include", "var-file", "job-patch", "cli-config", "plan-json"}, f.Name)
}

// recordedCommand returns the command for whoever reads the Job, who has another shell and another clone. Its paths
// start at the top of the repository.
func (o *Options) recordedCommand() relaunch.Command {
	c := o.commandLine().Without("note", "output")
	cwd, _ := filepath.Abs(".") // if that fails, no relative path could be read either
	here := locationOf(cwd)
	for i, f := range c.Flags {
		if namesFile(f) && !filepath.IsAbs(f.Value) {
			c.Flags[i].Value = path.Join(here, filepath.ToSlash(f.Value))
		}
	}
	return c
}

// withShellVariables adds a --var for each variable that the run has taken from the shell. Another shell may lack
// it, and the run would then apply the default.
func withShellVariables(c relaunch.Command, taken []string) relaunch.Command {
	for _, name := range taken {
		c.Flags = append(slices.Clip(c.Flags), withheld(name))
	}
	return c
}
