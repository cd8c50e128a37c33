package runtime

import (
	"bytes"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// snippets recognises the source lines that an error quotes from a place with values, which may be secret: a variables
// file, the environment, or JSON, of which one line may be the whole file. Quoted lines of .tf and .tofu files are
// code, and may be shown.
type snippets struct{ ofValues bool }

var (
	snippetPlace = lazyregexp.New(`^  on .*?(\.tf|\.tofu)? line \d+[:,]`)
	snippetLine  = lazyregexp.New(`^ *\d+: `)
)

// quotesValues reports whether line quotes a source that holds values, and so must not be shown. Call it with each line
// of the output in order, because an earlier line names the source.
func (s *snippets) quotesValues(line []byte) bool {
	if bytes.HasPrefix(line, []byte("  on ")) {
		if m := snippetPlace().FindSubmatch(line); m != nil {
			s.ofValues = m[1] == nil
		}
	}
	return s.ofValues && snippetLine().Match(line)
}
