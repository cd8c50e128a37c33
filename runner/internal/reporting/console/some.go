package console

import "github.com/captf/captf-runner/internal/text/plural"

// maxNamed is how many resources an event or an error names. The log names all.
const maxNamed = 5

// Some lists the first few names, and counts the rest.
func Some(names []string) string { return plural.Some(names, maxNamed) }
