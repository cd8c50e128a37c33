package failure

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/shell"
)

// UntaintCommand returns the command with which a person keeps a tainted object.
func UntaintCommand(at string) string {
	return "`captf launch exec STACK -- untaint " + shell.Quote(at) + "`"
}

// TaintCommand returns the command with which a person has an object replaced.
func TaintCommand(at string) string {
	return "`captf launch exec STACK -- taint " + shell.Quote(at) + "`"
}

// WithoutMasked edits a text that contains [TaintCommand] or [UntaintCommand] for the given address. If the function
// mask would hide a part of the address, it puts the placeholder ADDRESS into the command, and says where to find the
// real address.
func WithoutMasked(text, at string, mask func(string) string) string {
	if mask(at) == at {
		return text
	}
	return strings.ReplaceAll(text, "taint "+shell.Quote(at)+"`", "taint ADDRESS` (the address is masked here: see `captf doctor STACK`)")
}
