package runtime

import (
	"io"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/result"
)

// textReader is a [Sink] for an apply without -json, which derives the events from the text. This package reads only the
// errors. All lines that the sink gets are from standard output, and without colours.
type textReader interface {
	// Follow is called before the start, with the function that takes the events. It returns the command's standard
	// input, and the writer that gets its standard error as [Runtime.Echo] gets its output.
	Follow(emit func(Event)) (io.Reader, io.Writer)
	// Parse returns the event for a line, and has no other effect.
	Parse(line string) Event
	// Take gets each line, and reports false if that may be part of an error.
	Take(line string) bool
	// End follows the last line. hasFailed is true if the command has come to its own end with errors.
	End(hasFailed bool)
}

// readText lets a sink read the streams of a command. Call the returned function once both are flushed.
//
// Errors are read from both streams, because a script around the runtime may merge them. They are held back until the
// end, because standard error may be ahead, and a change that follows the last error would look as if it were cut off.
//
// An error then counts as proof that the runtime has come to its end, and has saved its state. So it must be the
// runtime's own, and not one after which the runtime has gone on.
func (r *reader) readText(sink textReader, stdout, stderr *stream) (end func(Exit)) {
	var held [2][]Event
	for i, s := range []*stream{stdout, stderr} {
		s.readable = &readable{event: func(e Event) {
			if e.Level == "error" {
				held[i] = append(held[i], e)
			}
		}}
		mayBegin := false // a runtime begins each error with an empty line, or with the top of a frame
		s.lines.each = func(raw []byte) {
			line := []byte(result.Plain(string(raw)))
			if s.dump.inside { // a printed state has to keep every byte
				line = raw
			}
			text := string(unframed(line))
			switch {
			case strings.HasPrefix(text, "Error: ") && !mayBegin: // a script's own line, or one that a provisioner's error quotes
				text = " " + text
			case strings.HasPrefix(text, "As a result of the above problems"): // those of the CLI configuration
				s.readable.enter(inProgress)
				held[i] = nil
			}
			mayBegin = len(line) == 0 || string(line) == "╷"
			isTaken := s == stdout && sink.Take(string(line)) || s.dump.take(line) || s.readable.take(text)
			if !isTaken && s == stderr { // standard output has the diff, whose values must not pass for a failure's words
				r.text(line)
			}
		}
	}
	return func(exit Exit) {
		errors := append(held[0], held[1]...)
		if r.mayBeCutOff(exit, errors) { // an error that names no resource may then be that of a script around the runtime
			errors = slices.DeleteFunc(errors, func(e Event) bool { return e.Diagnostic.Address == "" })
		}
		sink.End(slices.ContainsFunc(errors, func(e Event) bool { return !beforeEnd[e.Diagnostic.Summary] }))
		for _, e := range errors {
			r.event(e)
		}
	}
}

// mayBeCutOff reports whether a runtime that has begun its changes may have crashed or been killed. A script around it can
// hide the exit code, but not a change that has neither an end nor one of these errors. A delete does not count, because
// its error names no resource.
func (r *reader) mayBeCutOff(exit Exit, errors []Event) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.output.Changes, func(c Started) bool {
		isItsError := func(e Event) bool { return e.Diagnostic.Address == c.Address }
		return exit.Code > 1 || !c.Ended && c.Action != "delete" && !slices.ContainsFunc(errors, isItsError)
	})
}
