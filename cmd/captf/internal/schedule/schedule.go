// Package schedule decides in which order one command works on several stacks. Its functions are pure.
package schedule

import (
	"slices"

	"github.com/captf/captf-runner/runner/result"
)

// Stage says how far the command has got with a stack.
type Stage int

const (
	// Unjudged is a stack that is launched only if it has changed, and has not been checked yet. Judging is being checked.
	Unjudged Stage = iota
	Judging
	// Due is a stack that has yet to be launched.
	Due
	// Asking is a launch that will ask a person, or is asking. Running is any other launch.
	Asking
	Running
	// Done is a stack that has ended well, or has not changed.
	Done
	// Unsettled is a plan after which the stack's outputs are not known: it changes one, or is provisional itself.
	Unsettled
	// Failed is a stack that has failed, or whose plan a person has declined. Skipped is one that reads such a stack, or a
	// skipped one.
	Failed
	Skipped
	// Left is a stack that was not started, because the command has got a signal.
	Left
)

// IsBusy reports whether the command is at work on a stack in this stage.
func (s Stage) IsBusy() bool { return s == Judging || s == Asking || s == Running }

// HasEnded reports whether the stage is final.
func (s Stage) HasEnded() bool { return s >= Done }

// Stack is one of the chosen stacks. In a list of them, each comes after those that it reads.
type Stack struct {
	Stage Stage
	// Reads has the indexes of the chosen stacks whose outputs this one reads.
	Reads []int
}

// Rules are the same for all stacks of a command.
type Rules struct {
	// Limit is how many stacks may be busy at once.
	Limit int
	// Asks is true if each launch asks a person. Only one is then started at a time, until it has its answer.
	Asks bool
	// IsStopped is true after a signal.
	IsStopped bool
}

// Step moves the stack with this index to another stage.
type Step struct {
	Index int
	To    Stage
}

// Next returns the steps that are due now.
func Next(stacks []Stack, rules Rules) (steps []Step) {
	stacks = slices.Clone(stacks)
	busy, isAsking := 0, false
	for _, s := range stacks {
		if s.Stage.IsBusy() {
			busy++
		}
		isAsking = isAsking || s.Stage == Asking
	}
	for i, s := range stacks {
		to := s.Stage
		switch {
		case s.Stage != Unjudged && s.Stage != Due:
		case rules.IsStopped:
			to = Left
		case len(ReadIn(stacks, i, Failed, Skipped)) > 0:
			to = Skipped
		case busy >= rules.Limit || len(ReadIn(stacks, i, Done, Unsettled)) < len(s.Reads):
		case s.Stage == Unjudged:
			to = Judging
		case !rules.Asks:
			to = Running
		case !isAsking:
			to, isAsking = Asking, true
		}
		if to == s.Stage {
			continue
		}
		if to.IsBusy() {
			busy++
		}
		stacks[i].Stage = to
		steps = append(steps, Step{i, to})
	}
	return steps
}

// ReadIn returns the indexes of the stacks that one stack reads, and that are in one of these stages. A plan is
// provisional if its stack reads an [Unsettled] one.
func ReadIn(stacks []Stack, reader int, stages ...Stage) (indexes []int) {
	for _, i := range stacks[reader].Reads {
		if slices.Contains(stages, stacks[i].Stage) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// ExitCode returns the exit code of a command whose stacks have ended with these codes. Whatever needs a correction
// comes first, so that a script repeats the command only if that can finish all stacks.
func ExitCode(codes []int) int {
	for _, code := range []int{result.ExitUsage, result.ExitFailed, result.ExitPerson, result.ExitRetry, result.ExitDrift} {
		if slices.Contains(codes, code) {
			return code
		}
	}
	if slices.ContainsFunc(codes, func(code int) bool { return code != result.ExitDone }) {
		return result.ExitFailed
	}
	return result.ExitDone
}
