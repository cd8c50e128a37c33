package console

import (
	"fmt"
	"strings"
)

// maxNamed is how many resources an event or an error names. The log names all.
const maxNamed = 5

// Some lists the first few names, and counts the rest.
func Some(names []string) string {
	if more := len(names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), more)
	}
	return strings.Join(names, ", ")
}
