package relaunch

import (
	"encoding/json"
	"strings"

	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/runner/naming"
)

// FlagsOf returns the flags of an operation of captf launch, without those of the program, such as --server.
type FlagsOf func(naming.Op) *pflag.FlagSet

// Encode returns the value of the Job's annotation jobmark.Command.
func (c Command) Encode() string {
	text, _ := json.Marshal(c) // cannot fail for these types
	return string(text)
}

// Decode is the inverse of [Command.Encode]. It returns nil if there is no readable command.
//
// Whoever may edit a Job may have written the annotation, and a person runs the command with their own login. So
// only the operation's own flags are kept, in the form that the operation gives them.
func Decode(annotation string, flagsOf FlagsOf) *Command {
	var stored Command
	if json.Unmarshal([]byte(annotation), &stored) != nil || stored.Op == "" {
		return nil
	}
	own := flagsOf(stored.Op)
	c := Command{Op: stored.Op}
	if c.Op == naming.Exec {
		c.Exec = stored.Exec
	}
	for _, f := range stored.Attended().Flags {
		known := own.Lookup(f.Name)
		if known == nil {
			c.Incomplete = true
			continue
		}
		f.Switch = known.NoOptDefVal != ""
		f.Withheld = f.Name == "var"
		if f.Withheld { // an older launch has recorded the values that looked harmless
			f.Value, _, _ = strings.Cut(f.Value, "=")
		}
		c.Flags = append(c.Flags, f)
	}
	return &c
}
