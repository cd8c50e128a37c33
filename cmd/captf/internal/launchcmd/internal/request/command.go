package request

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/naming"
)

// keptText wraps a flag that is defined with Func or BoolFunc, so that String returns the text that the user gave.
// pflag does that only for the other kinds of flags.
type keptText struct {
	pflag.Value
	text string
}

func (k *keptText) String() string { return k.text }

func (k *keptText) Set(text string) error {
	k.text = text
	return k.Value.Set(text)
}

// noteOwnFlags remembers the operation's flags, from which the command line is rebuilt for advice and for the Job's
// annotation. It must run before cobra adds the program's global flags, because --token must not end up there.
func (o *Options) noteOwnFlags() {
	o.flags.VisitAll(func(f *pflag.Flag) {
		if strings.HasSuffix(f.Value.Type(), "func") {
			f.Value = &keptText{Value: f.Value}
		}
		o.ownFlags = append(o.ownFlags, f)
	})
}

// FlagsOf returns a new set of the flags that captf launch has for an operation. It is a [relaunch.FlagsOf].
func FlagsOf(op naming.Op) *pflag.FlagSet {
	var flags pflag.FlagSet
	NewOptions(op).AddFlags(&flags)
	return &flags
}

// commandLine returns this command in the form in which a person can repeat it. It leaves out the values of all --var
// flags, because only the runner can tell which variables are secret.
func (o *Options) commandLine() relaunch.Command {
	ofPlan := FlagsOf(naming.Plan)
	c := relaunch.Command{Op: o.op, Exec: o.command}
	supplied := 0 // how many of the variables are from the stack file
	for _, f := range o.ownFlags {
		if relaunch.IsVariable(f.Name) { // these are added below, in the order in which they were given
			supplied += cmdline.Supplied(f)
			continue
		}
		if !f.Changed {
			continue
		}
		values := []string{f.Value.String()}
		if list, repeatable := f.Value.(pflag.SliceValue); repeatable {
			values = list.GetSlice()
		}
		for i, value := range values {
			c.Flags = append(c.Flags, relaunch.Flag{
				Name: f.Name, Value: value, Switch: f.NoOptDefVal != "", NotForPlan: ofPlan.Lookup(f.Name) == nil, Supplied: i < cmdline.Supplied(f),
			})
		}
	}
	for i, v := range o.variables {
		if v.isFile {
			c.Flags = append(c.Flags, relaunch.Flag{Name: "var-file", Value: v.arg, Supplied: i < supplied})
			continue
		}
		if v.from != nil {
			c.Flags = append(c.Flags, relaunch.Flag{Name: stackfile.VarFrom, Value: v.arg, Supplied: i < supplied})
			continue
		}
		name, value, _ := strings.Cut(v.arg, "=")
		flag := withheld(name)
		flag.Supplied = i < supplied
		ofShell, isSet := os.LookupEnv(passenv.VariablePrefix + name)
		flag.OverridesShell = isSet && ofShell != value
		c.Flags = append(c.Flags, flag)
	}
	for i, f := range c.Flags {
		isPipe := strings.HasPrefix(f.Value, "/dev/") || strings.HasPrefix(f.Value, "/proc/")
		if f.NamesFile() && isPipe { // a pipe would be empty when the command is repeated
			c.Flags[i].Value = "FILE"
		}
	}
	return c.Attended()
}

func withheld(variable string) relaunch.Flag {
	return relaunch.Flag{Name: "var", Value: variable, Withheld: true}
}

// recordedCommand returns the command line to store on the Job. Whoever reads it there has another shell and another
// clone, so relative paths are rewritten to start at the top of the git repository.
func (o *Options) recordedCommand() relaunch.Command {
	c := o.commandLine().Without("note", "output")
	cwd, _ := filepath.Abs(".") // if that fails, no relative path could be read either
	here := locationOf(cwd)
	fromTop := func(name string) string {
		if filepath.IsAbs(name) {
			return name
		}
		return path.Join(here, filepath.ToSlash(name))
	}
	for i, f := range c.Flags {
		if f.NamesFile() {
			c.Flags[i].Value = fromTop(f.Value)
		}
	}
	c.StackFile = o.stackFile()
	if c.StackFile != "" && c.StackFile != cmdline.NoStackFile {
		c.StackFile = fromTop(c.StackFile)
	}
	return c
}

// stackFile returns the value of the program's flag --stack-file, if it has that flag.
func (o *Options) stackFile() string {
	name, _ := o.flags.GetString(cmdline.StackFileFlag)
	return name
}

// withShellVariables adds a --var, without its value, for each variable that the run has taken from a TF_VAR_ variable
// of the shell. Somebody may repeat the command in a shell that lacks the variable, and the run would then apply its
// default.
func withShellVariables(c relaunch.Command, taken []string) relaunch.Command {
	for _, name := range taken {
		c.Flags = append(slices.Clip(c.Flags), withheld(name))
	}
	return c
}
