package cmdline

import "strings"

// Examples formats command lines for a help text, each after the name of the program.
func Examples(program string, lines []string) string {
	var indented []string
	for _, line := range lines {
		indented = append(indented, "  "+program+" "+line)
	}
	return strings.Join(indented, "\n")
}
