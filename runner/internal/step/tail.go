package step

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// sharedRoom is how many bytes each of several errors may have. Two of them fit into a tail, with the
// mark that the others are cut off.
const sharedRoom = result.TailSize/2 - 8

// tail returns what the result quotes of a failed command. An error that passes on the words of a
// provider, a script or git has its cause at the end, so it loses its middle. The runtime's own errors
// about a lock or a state end in general advice, and the report cuts that off.
func (r *Runner) tail(class runtime.Failure, out *runtime.Output) string {
	quotes := class == runtime.FailureProvider || class == runtime.FailureRegistry || class == runtime.FailureConfig
	whole, errors := out.Tail(), out.Diagnostics()
	if !quotes || len(whole) <= result.TailSize {
		return whole
	}
	texts := []string{whole}
	if len(errors) > 0 {
		texts = make([]string, len(errors))
		for i, d := range errors {
			texts[i] = d.Text()
		}
	}
	room := result.TailSize
	if texts = slices.Compact(texts); len(texts) > 1 {
		room = sharedRoom
	}
	clean := r.Console.Secrets.String // before cutting, because half a secret would not be recognised
	for i, text := range texts {
		texts[i] = result.Abridge(clean(result.Plain(clean(strings.TrimSpace(text)))), room)
	}
	return strings.Join(texts, "\n")
}
