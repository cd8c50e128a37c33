// Package statecmd decides which Terraform commands the runner's operation exec may run, and with which flags. Whatever
// it does not list is refused, so a command or flag that a new Terraform adds is never allowed by accident.
package statecmd

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// The values of [Command.Name] that other packages treat specially.
const (
	Import          = "import"
	Move            = "state mv"
	ReplaceProvider = "state replace-provider"
)

// rule describes an allowed command, with its operands and flags.
type rule struct {
	name        string
	usage       string // the operands, as an error message shows them
	least, most int    // the minimum and maximum number of operands
	locks       bool
	flags       []string // the flags that a user may give; one that ends in = takes a value
	always      []string // the flags that are always added, so that the command does not prompt
}

var rules = []rule{
	{name: Import, usage: "ADDRESS ID", least: 2, most: 2, locks: true, always: []string{"-input=false"}},
	{name: "state rm", usage: "ADDRESS...", least: 1, most: math.MaxInt, locks: true, flags: []string{dryRun}},
	{name: Move, usage: "SOURCE DESTINATION", least: 2, most: 2, locks: true, flags: []string{dryRun}},
	{name: ReplaceProvider, usage: "FROM TO", least: 2, most: 2, locks: true, always: []string{"-auto-approve"}},
	{name: "taint", usage: "ADDRESS", least: 1, most: 1, locks: true, flags: []string{"-allow-missing"}},
	{name: "untaint", usage: "ADDRESS", least: 1, most: 1, locks: true, flags: []string{"-allow-missing"}},
	{name: "state list", usage: "[ADDRESS...]", most: math.MaxInt, flags: []string{"-id="}},
	{name: "providers", usage: "no arguments"},
	{name: "version", usage: "no arguments"},
}

const dryRun = "-dry-run"

// implied are the flags that are accepted and ignored, because they ask for what exec does anyway.
var implied = []string{"-no-color", "-input=false", "-auto-approve", "-lock=true"}

// instead maps a refused command or flag to the advice that its error gives.
var instead = map[string]string{
	"apply":         "use the operation apply",
	"destroy":       "use the operation destroy",
	"plan":          "use the operation plan",
	"refresh":       "use the operation refresh",
	"init":          "every run begins with it",
	"workspace":     "an object has one state",
	"force-unlock":  "use captf lock release",
	"output":        "a log must not get values: use captf output",
	"show":          "a log must not get values: use captf state explain or captf state pull",
	"state show":    "a log must not get values: use captf state explain or captf state pull",
	"state pull":    "a log must not get values: use captf state pull",
	"state push":    "use captf state push",
	"-lock":         "the command always takes the lock",
	"-lock-timeout": "put --lock-timeout before the --",
	"-var":          "put --var before the --",
	"-var-file":     "put --var-file before the --",
	"-id":           "write -id=ID",
}

// Refusal is the error for a command that exec does not run.
type Refusal struct{ Name, Instead string }

func (r Refusal) Error() string { return fmt.Sprintf("exec does not run %q: %s", r.Name, r.Instead) }

// Command is a parsed Terraform command that exec is allowed to run.
type Command struct {
	Name     string
	Operands []string
	Locks    bool // the command takes the state lock
	Edits    bool // the command may write the state

	flags []string
}

// Of parses and checks the command in scope if op is exec. For any other operation it returns the zero Command. scope
// may be nil.
func Of(op naming.Op, scope *naming.Scope) (Command, error) {
	switch {
	case op != naming.Exec:
		return Command{}, nil
	case scope == nil:
		return parse(nil)
	}
	return parse(scope.Command)
}

// parse reads a Terraform command line, without the program's name. A flag may stand anywhere before a --, with one
// dash or two.
func parse(args []string) (Command, error) {
	if len(args) == 0 {
		return Command{}, errors.New("exec needs a command of the runtime after --: " + allowed())
	}
	name, rest := args[0], args[1:]
	if name == "state" && len(rest) > 0 {
		name, rest = name+" "+rest[0], rest[1:]
	}
	i := slices.IndexFunc(rules, func(r rule) bool { return r.name == name })
	if i < 0 {
		return Command{}, Refusal{name, cmp.Or(instead[name], allowed())}
	}
	return rules[i].parse(rest)
}

func (r rule) parse(args []string) (Command, error) {
	c := Command{Name: r.name, Locks: r.locks, flags: slices.Clone(r.always)}
	for i, arg := range args {
		if arg == "--" {
			c.Operands = append(c.Operands, args[i+1:]...)
			break
		}
		flag := "-" + strings.TrimLeft(arg, "-")
		switch name, _, hasValue := strings.Cut(flag, "="); {
		case !strings.HasPrefix(arg, "-"):
			c.Operands = append(c.Operands, arg)
		case slices.Contains(implied, flag):
		case slices.Contains(r.flags, flag), hasValue && slices.Contains(r.flags, name+"="):
			c.flags = append(c.flags, flag)
		default:
			return Command{}, fmt.Errorf("exec does not pass %s to %s: %s", name, r.name,
				cmp.Or(instead[name], "it only works on the object's own root and state; an ID that begins with a dash goes after a second --"))
		}
	}
	if n := len(c.Operands); n < r.least || n > r.most || slices.Contains(c.Operands, "") {
		return Command{}, fmt.Errorf("exec: %s takes %s, and no empty argument", r.name, r.usage)
	}
	c.Edits = r.locks && !slices.Contains(c.flags, dryRun)
	return c, nil
}

func allowed() string {
	names := make([]string, len(rules))
	for i, r := range rules {
		names[i] = r.name
	}
	return "use one of " + strings.Join(names, ", ")
}

// Args returns the arguments with which to start Terraform. lockTimeout is the whole -lock-timeout flag, which is added
// only if the command takes the lock.
func (c Command) Args(lockTimeout string) []string {
	args := slices.Concat(strings.Fields(c.Name), []string{"-no-color"}, c.flags)
	if c.Locks {
		args = append(args, lockTimeout)
	}
	if len(c.Operands) > 0 {
		args = append(args, "--")
	}
	return append(args, c.Operands...)
}

// Destination returns the resource address that an import or a state mv writes to, and "" for any other command.
func (c Command) Destination() string {
	switch c.Name {
	case Import:
		return c.Operands[0]
	case Move:
		return c.Operands[1]
	}
	return ""
}
