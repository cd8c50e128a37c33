package stackfile

import (
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/runner/naming"
)

// Command is a command line that names a stack.
type Command struct {
	// Given has the command's flags, with those parsed that the person has typed.
	Given *pflag.FlagSet
	// Op is the operation of captf launch, or empty for any other command.
	Op naming.Op
	// Unrecorded is true if the stack has no recorded apply that the operation could repeat.
	Unrecorded bool
}

func (c Command) value(name string) string {
	if !c.Given.Changed(name) {
		return ""
	}
	return c.Given.Lookup(name).Value.String()
}

// PlansOrApplies reports whether the command is an apply or its plan, which may begin a new stack.
func (c Command) PlansOrApplies() bool {
	return c.Op == naming.Apply || c.Op == naming.Plan && c.value("destroy") != "true"
}

// IsRecorded reports whether the command has --recorded.
func (c Command) IsRecorded() bool { return c.value("recorded") == "true" }

// namedSource returns the flag with which the person has named a root module, or "".
func (c Command) namedSource() string {
	for _, key := range keys() {
		if roles[key] == source && c.Op != "" && c.Given.Changed(key) {
			return key
		}
	}
	return ""
}

// takes reports whether the command takes a key from the file. named is [Command.namedSource].
func (c Command) takes(key, named string) bool {
	if c.Given.Lookup(key) == nil || c.Given.Changed(key) && !relaunch.Adds(key) {
		return false
	}
	if key == "require-approval" && c.Op == naming.Plan { // a plan has this flag only to choose among several stacks
		return false
	}
	repeatsLastApply := c.value("keep-root") != "false" && (!c.PlansOrApplies() || c.IsRecorded())
	// Without a record, the operation takes its inputs from the file. A recovery does not: a pipeline starts it before any
	// review, so the file's root module might be that of a pull request.
	if c.Unrecorded && c.Op != naming.Recover && !c.PlansOrApplies() {
		repeatsLastApply = false
	}
	switch roles[key] {
	case source:
		return c.Op != "" && !repeatsLastApply && named == ""
	case input:
		return c.Op != "" && (!repeatsLastApply || named != "")
	case access:
		return c.Op != "" && (c.Op != naming.Recover || named != "")
	case check:
		return c.PlansOrApplies()
	case setting:
		return c.Op != "" || key == "cluster-name" // another command may have a flag of the same name and another meaning
	}
	return true
}

// Flags returns the arguments that the stack adds to a command. They have to come before the person's own.
func (s *Stack) Flags(c Command) (args []string, err error) {
	named := c.namedSource()
	for _, e := range s.settings {
		if !c.takes(e.key, named) {
			continue
		}
		if c.PlansOrApplies() || roles[e.key] == input {
			if err := s.checkNothingDropped(e); err != nil {
				return nil, err
			}
		}
		for _, value := range e.values {
			if isPath(e.key, value) {
				value, err = s.file.resolve(e, value)
			}
			if err != nil {
				return nil, err
			}
			args = append(args, "--"+e.key+"="+value)
		}
	}
	return args, nil
}

// Chosen returns the value that a command gets for a key with a single value, from its flag or else from the file. It
// returns "" if the command gets none.
func (s *Stack) Chosen(c Command, key string) string {
	if c.takes(key, c.namedSource()) {
		return s.Value(key)
	}
	return c.value(key)
}

// Contradiction returns an error if the command line names another context, namespace or root module than the file does.
func (s *Stack) Contradiction(c Command) error {
	for _, e := range s.settings {
		given := e.key
		if roles[e.key] == source {
			given = c.namedSource()
		}
		if roles[e.key] != kubeTarget && roles[e.key] != source || !c.Given.Changed(given) {
			continue
		}
		if given != e.key || !s.file.isSame(e.key, e.values[0], c.value(given)) {
			return s.file.errorAt(e.line, "%s has %s: %s, but the command has --%s %s", s.Name, e.key, e.values[0], given, c.value(given))
		}
	}
	return nil
}

// isSame reports whether a value of the file means what the person has typed.
func (f *File) isSame(key, ofFile, typed string) bool {
	if !isPath(key, ofFile) {
		return ofFile == typed
	}
	one, errOne := physical(filepath.Join(f.dir, ofFile))
	other, errOther := physical(typed)
	return errOne == nil && errOther == nil && one == other
}
