// Package redact replaces secrets in text that leaves a run: log lines, the result, events and
// errors.
//
// A controller does not need this package. It is a part of the runner, which works inside the Job.
//
// Tell a [Redactor] the secret values with [Redactor.Add]; [Redactor.String] then replaces them,
// also in the escaped and encoded forms in which programs print them. [FromEnv] and [FromVariables]
// find values to add. Package plan finds those that a plan marks as sensitive.
//
// # Limits
//
// Text must come in whole lines. A secret that is split over two calls of String is not found in
// either, so callers have to mark lines that were cut. A runtime wraps its human-readable output at
// spaces, but not its -json output, which the runner reads.
//
// Values of fewer than [MinLength] characters, not counting surrounding white space, and the words
// true, false and null are never replaced: they are so common that replacing them would hide
// nothing and make a log unreadable. A secret is not found inside a longer text that was encoded as
// a whole, such as the base64 of "user:secret".
//
// The result is text for people. Replacing secrets in a JSON document may break it, so redact its
// strings before encoding them.
package redact

import (
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/captf/captf-runner/runner/result"
)

// Placeholder replaces secrets in redacted text.
const Placeholder = "(sensitive)"

// MinLength is the minimum length of a value, or of a line of it, to be replaced. It is measured in
// characters (runes).
const MinLength = 4

// Redactor replaces secret values in text. It is safe for concurrent use. String replaces every
// value for which Add has returned.
type Redactor struct {
	mu     sync.RWMutex
	known  index
	public public
}

// New returns a Redactor without any values.
func New() *Redactor { return &Redactor{} }

// Add adds values to replace. Besides the value itself, these are replaced too:
//
//   - each line of a value with several lines;
//   - the value and its lines as they appear in quotes in JSON, HCL and Go, and in URLs;
//   - the whole value in base64;
//   - the decoded text, if the value is base64;
//   - the secret settings that [FromSettings] finds in the value or its decoded text.
//
// Add ignores values that are too short or too common, see the package comment.
func (r *Redactor) Add(values ...string) { r.add(values, 0) }

// minScriptLine is the length in bytes from which a line of a script is replaced on its own.
const minScriptLine = 16

// AddScripts is [Redactor.Add] for values that may be scripts. Their lines are replaced on their own only
// from 16 bytes on, because shorter ones such as "then" occur in any text.
func (r *Redactor) AddScripts(values ...string) { r.add(values, minScriptLine) }

func (r *Redactor) add(values []string, minLine int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range values {
		for _, part := range unpacked(v) {
			for _, form := range forms(part, minLine) {
				r.known.add(form)
			}
		}
	}
}

// String returns s with every known value, and the login of every URL, replaced by [Placeholder]. If values overlap, a single
// placeholder replaces them all, so that no part of them remains. Redacting a text again changes
// nothing, unless a value contains a parenthesis of the placeholder.
//
// If a line was cut, which [result.LineCut] at its end indicates, String also removes an end that
// may be the start of a value.
func (r *Redactor) String(s string) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if strings.Contains(s, result.LineCut) {
		parts := strings.Split(s, result.LineCut)
		for i := range len(parts) - 1 {
			parts[i] = r.known.withoutStart(parts[i])
		}
		s = strings.Join(parts, result.LineCut)
	}
	return withoutLogins(r.known.replace(s, r.public))
}

// worthHiding reports whether a text is long and rare enough to be replaced. Surrounding white
// space does not count: a value of four spaces would remove all indentation.
func worthHiding(s string) bool {
	s = strings.TrimSpace(s)
	switch s {
	case "true", "false", "null", "True", "False", "Null", "TRUE", "FALSE", "NULL":
		return false
	}
	return utf8.RuneCountInString(s) >= MinLength
}
