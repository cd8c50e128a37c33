package request

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/redact"
	"github.com/captf/captf-runner/runner/root"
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

// commandLine returns the command as it was given, with the value of a --var only if mayShow allows that.
func (o *Options) commandLine(mayShow func(name, value string) bool) relaunch.Command {
	var ofPlan pflag.FlagSet
	NewOptions(naming.Plan).AddFlags(&ofPlan)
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
		name, value, _ := strings.Cut(v.arg, "=")
		switch {
		case v.isFile:
			c.Flags = append(c.Flags, relaunch.Flag{Name: "var-file", Value: v.arg})
		case mayShow(name, value):
			c.Flags = append(c.Flags, relaunch.Flag{Name: "var", Value: v.arg})
		default:
			flag := withheld(name)
			ofShell, isSet := os.LookupEnv(passenv.VariablePrefix + name)
			flag.OverridesShell = isSet && ofShell != value
			c.Flags = append(c.Flags, flag)
		}
	}
	for i, f := range c.Flags {
		isPipe := strings.HasPrefix(f.Value, "/dev/") || strings.HasPrefix(f.Value, "/proc/")
		if namesFile(f) && isPipe { // it would be empty the second time
			c.Flags[i].Value = "FILE"
		}
	}
	return c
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

// minSecret is the length of the shortest value that the runner hides.
const minSecret = 4

// plainWord matches values such as eu-west-1 and 10.0.0.0/16. An object, a URL or a random text may be a secret that
// only a provider's schema hides.
var plainWord = regexp.MustCompile(`^[a-z0-9_./-]{0,19}$`)

// mayShow reports whether advice may print the value of a --var. In doubt it may not: only the runner sees
// whether a called module declares the value sensitive.
func (in inputs) mayShow(name, value string) bool {
	if in.folder == nil {
		return false
	}
	v, declared := in.folder.module.Variables[name]
	switch {
	case !declared, v.Sensitive, redact.SecretVariable(name) && !v.NotSensitive:
		return false
	case len(value) < minSecret, value == "true", value == "false":
		return true
	case !plainWord.MatchString(value):
		return false
	}
	outline, err := root.ReadOutline(in.folder.options.dir)
	return err == nil && len(outline.Calls) == 0
}

// recordedCommand returns the command for whoever reads the Job, who has another shell and another clone. It has no
// value of a variable, and its paths start at the top of the repository. It asks, and waits for the Job.
func (o *Options) recordedCommand() relaunch.Command {
	c := o.commandLine(func(string, string) bool { return false }).Without("auto-approve", "detach", "dry-run", "note", "output")
	cwd, _ := filepath.Abs(".") // if that fails, no relative path could be read either
	here := locationOf(cwd)
	for i, f := range c.Flags {
		if namesFile(f) && !filepath.IsAbs(f.Value) {
			c.Flags[i].Value = path.Join(here, filepath.ToSlash(f.Value))
		}
	}
	return c
}

// withShellVariables adds a --var for each variable that the run has taken from the shell.
func (in inputs) withShellVariables(c relaunch.Command) relaunch.Command {
	for _, name := range in.shell.taken {
		c.Flags = append(slices.Clip(c.Flags), withheld(name))
	}
	return c
}
