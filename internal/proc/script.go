package proc

import (
	"os"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// lastExec matches a line with which a shell replaces itself with one program, perhaps with some variables for it.
var lastExec = lazyregexp.New(`^(\w+=\S* +)*exec +[^\d<>|&][^|&]*$`)

// MayKeepSignals reports whether a program is a script that may not pass a signal on to what it starts. A script that
// ends with exec has become that other program by then.
func MayKeepSignals(path string) bool {
	if !IsScript(path) {
		return false
	}
	text, _ := os.ReadFile(path) // what cannot be read has no exec
	script := strings.TrimSpace(string(text))
	return !lastExec().MatchString(script[strings.LastIndexByte(script, '\n')+1:])
}
