package cmdline

import (
	"encoding/json"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// Output is a writer that remembers its first error. A command can then check once, at its end, whether all its output
// was written.
type Output struct {
	To  io.Writer
	Err error // the first error from To
}

func (o *Output) Write(p []byte) (int, error) {
	n, err := o.To.Write(p)
	if err == nil {
		return n, nil
	}
	if o.Err == nil {
		o.Err = fmt.Errorf("the output is incomplete: %w", err)
	}
	return n, o.Err
}

// JSON writes v for -o json, on one line if indent is empty.
func JSON(w io.Writer, v any, indent string) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", indent)
	return e.Encode(v)
}

// Interactive reports whether a person can read a question on out and answer it on in.
func Interactive(in io.Reader, out io.Writer) bool {
	screen, _ := out.(*os.File)
	return Keyboard(in) && screen != nil && term.IsTerminal(int(screen.Fd()))
}

// Keyboard reports whether in is a terminal, wherever the output goes.
func Keyboard(in io.Reader) bool {
	file, _ := in.(*os.File)
	return file != nil && term.IsTerminal(int(file.Fd()))
}
