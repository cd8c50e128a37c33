// Package relaunch writes the commands that repeat a launch, for the launch's own advice, the doctor, status and plan
// show. It makes no requests.
//
// People paste such a command without reading it. So whatever is not known becomes a placeholder that makes the
// command fail until it is filled in. A flag that was left out could widen the scope, or reset a variable.
package relaunch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Command is a command line of captf launch, without the stack and the flags that choose the cluster.
type Command struct {
	Op    naming.Op `json:"op"`
	Flags []Flag    `json:"flags,omitempty"`
	// Exec has the words after --.
	Exec []string `json:"exec,omitempty"`
	// StackFile is the value for --stack-file, with a path from the top of the repository. It is empty if the launch
	// has found no such file, or if the command is for the folder in which it was typed.
	StackFile string `json:"stackFile,omitempty"`
	// Incomplete is true if the launch may have had further flags.
	// [Command.Line] then prints OTHER_FLAGS in their place.
	Incomplete bool `json:"-"`
}

// Flag is one occurrence of a flag.
type Flag struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// Switch is true for a flag that needs no value.
	Switch bool `json:"switch,omitempty"`
	// Withheld is true for a --var whose Value is only the name of the variable.
	Withheld bool `json:"withheld,omitempty"`
	// OverridesShell is true for a --var whose variable also had a TF_VAR_ value, a different one, in the shell of the
	// launch. The repeated command must then not take the value from there.
	OverridesShell bool `json:"overridesShell,omitempty"`
	// Supplied is true if the flag has come from the stack file. [Command.Line] leaves it to that file again.
	Supplied bool `json:"supplied,omitempty"`
	// NotForPlan is true if the operation plan has no such flag.
	NotForPlan bool `json:"notForPlan,omitempty"`
}

// DefaultStackFile is the name of the stack file that needs no flag.
const DefaultStackFile = "captf.yaml"

// NamesFile reports whether the flag's value is a path on the machine of the launch.
func (f Flag) NamesFile() bool {
	if f.Name == "backend-config" {
		return !strings.Contains(f.Value, "=")
	}
	return f.Value != "" && slices.Contains([]string{"file", "include", "var-file", "job-patch", "cli-config", "plan-json"}, f.Name)
}

// IsVariable reports whether a flag gives variables. Such flags add to each other, and the last one wins.
func IsVariable(flag string) bool { return flag == "var" || flag == "var-file" || flag == "var-from" }

// Adds reports whether a typed flag adds to the values of the stack file. Any other flag replaces them.
func Adds(flag string) bool { return IsVariable(flag) || flag == "backend-config" || flag == "include" }

// Typed returns the flags that have not come from the stack file.
func (c Command) Typed() []Flag {
	return slices.DeleteFunc(slices.Clone(c.Flags), func(f Flag) bool { return f.Supplied })
}

// Value returns the value of a flag, or "" if the command lacks the flag.
func (c Command) Value(name string) string {
	for _, f := range c.Flags {
		if f.Name == name {
			return f.Value
		}
	}
	return ""
}

// Without returns the command without these flags.
func (c Command) Without(names ...string) Command {
	c.Flags = slices.DeleteFunc(slices.Clone(c.Flags), func(f Flag) bool { return slices.Contains(names, f.Name) })
	return c
}

// Attended returns the command without --detach and --dry-run, so that whoever runs it sees how it ends. It keeps
// --auto-approve, without which the command would be refused in a script.
func (c Command) Attended() Command { return c.Without("detach", "dry-run") }

// Anew returns the command for a person who applies the same inputs again, after its own run is over. It lacks that
// run's approval, and what was meant for that run alone.
func (c Command) Anew() Command {
	if c.Value("require-approval") == "false" {
		c = c.Without("require-approval")
	}
	return c.Without("auto-approve", "approve", "replace")
}

// Recorded returns the command that applies the root module and the variables of the last apply.
func Recorded() Command {
	return Command{Op: naming.Apply, Flags: []Flag{{Name: "recorded", Value: "true", Switch: true}}}
}

// IsRecorded reports whether the command takes the root module and the variables of the last apply.
func (c Command) IsRecorded() bool { return c.Value("recorded") == "true" }

// GuardsDeletes reports whether the command has --guard-deletes, which no approval gets past.
func (c Command) GuardsDeletes() bool { return c.Value("guard-deletes") == "true" }

// RepeatedBy returns the command that gives the inputs which an apply with --recorded has had after c: those of c, and
// what the later one has added.
func (c Command) RepeatedBy(later Command) Command {
	added := later.Without("recorded").Typed()
	c.Flags = slices.DeleteFunc(slices.Clone(c.Flags), func(f Flag) bool {
		return slices.ContainsFunc(added, func(a Flag) bool { return a.Name == f.Name && (!IsVariable(f.Name) || a.Value == f.Value) })
	})
	c.Flags = append(c.Flags, added...)
	c.Incomplete = c.Incomplete || later.Incomplete
	return c
}

func (c Command) with(f Flag) Command {
	c = c.Without(f.Name)
	c.Flags = append(c.Flags, f)
	return c
}

// Approving returns the command that carries out only the plan with this hash. An empty hash changes nothing.
func (c Command) Approving(hash string) Command {
	if hash == "" {
		return c
	}
	return c.with(Flag{Name: "approve", Value: hash, NotForPlan: true})
}

// Plan returns the command that plans an apply or a destroy. Any other command stays as it is.
func (c Command) Plan() Command {
	if c.Op != naming.Apply && c.Op != naming.Destroy {
		return c
	}
	c.Flags = slices.DeleteFunc(slices.Clone(c.Flags), func(f Flag) bool { return f.NotForPlan })
	if c.Op == naming.Destroy {
		c = c.with(Flag{Name: "destroy", Value: "true", Switch: true})
	}
	c.Op = naming.Plan
	return c
}

// NamingRoot returns the command with the placeholder -f ROOT. The second result is false if c already names a root
// module.
func (c Command) NamingRoot() (Command, bool) {
	return c.with(Flag{Name: "file", Value: "ROOT"}), c.Value("file")+c.Value("root")+c.Value("module") == ""
}

// Replacing returns the command with a --replace for each of these addresses.
func (c Command) Replacing(addresses ...string) Command {
	for _, at := range addresses {
		f := Flag{Name: "replace", Value: at}
		if !slices.Contains(c.Flags, f) {
			c.Flags = append(slices.Clip(c.Flags), f)
		}
	}
	return c
}

// CarryingOut turns the plan command c into the command that carries the plan out. The parameter other is an apply or
// destroy command. The result has its operation, and also each of its flags that a plan does not accept. If c is not a
// plan, it is returned unchanged.
func (c Command) CarryingOut(other Command) Command {
	if c.Op != naming.Plan {
		return c
	}
	c = c.Without("destroy", "plan-json")
	c.Op = other.Op
	for _, f := range other.Flags {
		if f.NotForPlan {
			c.Flags = append(c.Flags, f)
		}
	}
	return c
}

// After returns the command with a higher limit, if its run has ended by reaching one. After an out-of-memory kill it
// has the placeholder --memory MORE, and after a timeout twice the --deadline.
func (c Command) After(o launch.Outcome) Command {
	if o.Reason == launch.ReasonOOMKilled {
		return c.with(Flag{Name: "memory", Value: "MORE"})
	}
	neverStarted := o.Result == nil && o.Untouched
	if o.Reason != string(result.ReasonDeadline) || neverStarted {
		return c
	}
	deadline, err := time.ParseDuration(c.Value("deadline"))
	if err != nil {
		deadline = launch.DefaultDeadline
	}
	return c.with(Flag{Name: "deadline", Value: (2 * deadline).String()})
}

// Line returns the command for a shell. captf and stack are quoted already, and may have flags of their own.
func (c Command) Line(captf, stack string) string {
	words := []string{captf, "launch", shell.Quote(string(c.Op)), stack}
	if c.StackFile != "" && c.StackFile != DefaultStackFile {
		words = append(words, Flag{Name: cmdline.StackFileFlag, Value: c.StackFile}.text())
	}
	for _, f := range c.Typed() {
		words = append(words, f.text())
	}
	if c.Incomplete {
		words = append(words, "OTHER_FLAGS")
	}
	if len(c.Exec) > 0 {
		words = append(words, "--", shell.Join(c.Exec...))
	}
	return strings.Join(words, " ")
}

func (f Flag) text() string {
	name := shell.Quote("--" + f.Name)
	switch {
	case f.Name == "file":
		return "-f " + shell.Quote(f.Value)
	case f.Withheld && !f.OverridesShell && isShellName(f.Value):
		return name + " " + withheld(f.Value, "TF_VAR")
	case f.Withheld:
		return name + " " + withheld(f.Value, ofVariable)
	case f.Switch && f.Value == "true":
		return name
	case f.Switch:
		return name + "=" + shell.Quote(f.Value)
	}
	return name + " " + shell.Quote(f.Value)
}

// ofVariable begins the placeholder for a variable whose TF_VAR_ value, if the shell has one, is not the right one.
const ofVariable = "VALUE_OF"

// withheld returns KEY=VALUE with a variable of the shell for the value. A shell refuses the command while that
// variable is not set. No two keys share one, or the command would give both the same value.
func withheld(key, prefix string) string {
	name := prefix + "_" + key
	if !isShellName(key) {
		name = prefix + "X_" // the codes below could also be a part of a plain name
		for _, r := range key {
			if r != '_' && isShellName(string(r)) {
				name += string(r)
			} else {
				name += fmt.Sprintf("_%x_", r)
			}
		}
	}
	return shell.Quote(key) + `="${` + name + `?}"`
}

// isShellName reports whether text has only the characters that the name of a shell's variable can have.
func isShellName(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '_')
	})
}
