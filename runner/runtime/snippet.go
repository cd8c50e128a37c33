package runtime

import (
	"bytes"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// snippets finds the source lines that readable errors quote from where values stand: a variables
// file, the environment, or JSON, of which one line may be the whole file. Lines of .tf and .tofu
// files are code, and stay.
type snippets struct{ ofValues bool }

var (
	snippetPlace = lazyregexp.New(`^  on .*?(\.tf|\.tofu)? line \d+[:,]`)
	snippetLine  = lazyregexp.New(`^ *\d+: `)
)

// quotesValues reports whether the next line of the output is such a line.
func (s *snippets) quotesValues(line []byte) bool {
	if bytes.HasPrefix(line, []byte("  on ")) {
		if m := snippetPlace().FindSubmatch(line); m != nil {
			s.ofValues = m[1] == nil
		}
	}
	return s.ofValues && snippetLine().Match(line)
}
