package stackfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// VarFrom is the flag, and the key, that gives a variable the value of another stack's output.
const VarFrom = "var-from"

// Reading is one value of [VarFrom].
type Reading struct {
	Variable, Stack, Output string
	// Recorded is where an earlier apply has found the stack. It is nil if the file decides that.
	Recorded *KubeTarget
}

// ParseReading parses NAME=STACK.OUTPUT. The name of a stack may have dots, and that of an output has none.
func ParseReading(text string) (Reading, error) {
	variable, source, _ := strings.Cut(text, "=")
	stack, output, _ := strings.CutLast(source, ".")
	if !hclsyntax.ValidIdentifier(variable) || !isStackName(stack) || !hclsyntax.ValidIdentifier(output) {
		return Reading{}, errors.New("want NAME=STACK.OUTPUT, such as vpc_id=network.vpc_id")
	}
	return Reading{Variable: variable, Stack: stack, Output: output}, nil
}

func (r Reading) String() string { return r.Variable + "=" + r.Stack + "." + r.Output }

// Readings returns the outputs that the file lets the stack read.
func (s *Stack) Readings() (all []Reading) {
	for _, value := range s.entry(VarFrom).values {
		r, _ := ParseReading(value) // the parser has checked it
		all = append(all, r)
	}
	return all
}

// Reads returns the names of the stacks whose outputs the stack reads, each once.
func (s *Stack) Reads() (names []string) {
	for _, r := range s.Readings() {
		if !slices.Contains(names, r.Stack) {
			names = append(names, r.Stack)
		}
	}
	return names
}

// CheckReading checks the stack that a typed --var-from names. The file has to list it, and it must not in turn read s.
func (s *Stack) CheckReading(other string) error {
	if s.file.Stack(other) == nil {
		return s.file.Lacks(other)
	}
	seen := map[string]bool{}
	for open := []string{other}; len(open) > 0; open = open[1:] {
		if open[0] == s.Name {
			return fmt.Errorf("%s would read its own outputs, in a circle", s.Name)
		}
		if !seen[open[0]] {
			seen[open[0]] = true
			open = append(open, s.file.Stack(open[0]).Reads()...)
		}
	}
	return nil
}

// putInOrder moves each stack behind those that it reads, and otherwise keeps the file's order.
func (f *File) putInOrder() error {
	var ordered []Stack
	var path []string // each of these stacks reads the next one
	isBegun, isDone := map[string]bool{}, map[string]bool{}
	var add func(s *Stack) error
	add = func(s *Stack) error {
		if isDone[s.Name] {
			return nil
		}
		isBegun[s.Name], path = true, append(path, s.Name)
		line := s.entry(VarFrom).line
		for _, name := range s.Reads() {
			if f.Stack(name) == nil {
				return f.errorAt(line, "%s: %v", VarFrom, f.Lacks(name))
			}
			if isBegun[name] && !isDone[name] {
				circle := append(path[slices.Index(path, name):], name)
				return f.errorAt(line, "%s: the stacks read each other in a circle: %s", VarFrom, strings.Join(circle, " reads "))
			}
			if err := add(f.Stack(name)); err != nil {
				return err
			}
		}
		isDone[s.Name], path = true, path[:len(path)-1]
		ordered = append(ordered, *s)
		return nil
	}
	for i := range f.Stacks {
		if err := add(&f.Stacks[i]); err != nil {
			return err
		}
	}
	f.setStacks(ordered)
	return nil
}
