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
// Anybody who may edit a Job may have written the annotation, and a person will run the command with their own login.
// So Decode keeps only the flags that the operation has, and drops others such as --server. It also takes from flagsOf,
// and not from the annotation, whether a flag needs a value.
func Decode(annotation string, flagsOf FlagsOf) *Command {
	var stored Command
	if json.Unmarshal([]byte(annotation), &stored) != nil || stored.Op == "" {
		return nil
	}
	own := flagsOf(stored.Op)
	c := Command{Op: stored.Op, StackFile: stored.StackFile}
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
		if f.Withheld { // Drop the value of a --var. Older versions have recorded the values that looked harmless.
			f.Value, _, _ = strings.Cut(f.Value, "=")
		}
		c.Flags = append(c.Flags, f)
	}
	return &c
}
