// Package shell formats commands for users to copy into a shell.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote quotes untrusted text so that a shell reads it as one word. The result has only printable characters, so it
// keeps the word's bytes on its way through a terminal, a log and a clipboard.
func Quote(word string) string {
	if !strings.ContainsFunc(word, isHidden) {
		return Literal(word)
	}
	// Not every sh knows $'…', and one that does not would pass on other bytes without an error.
	body := strings.TrimRight(word, "\n")
	var format strings.Builder
	for at := 0; at < len(body); {
		r, size := utf8.DecodeRuneInString(body[at:])
		if isHidden(r) || strings.ContainsRune(`'\%!`, r) || at == 0 && r == '-' {
			for _, b := range []byte(body[at : at+size]) {
				fmt.Fprintf(&format, `\%03o`, b)
			}
		} else {
			format.WriteRune(r)
		}
		at += size
	}
	// A substitution drops the line breaks at its end. The third character of IFS is one.
	return `"$(printf '` + format.String() + `')` + strings.Repeat("${IFS#??}", len(word)-len(body)) + `"`
}

// isHidden reports whether a character cannot be printed as it is. An invalid byte counts too.
func isHidden(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }

// Literal is like [Quote] for a program that splits words as a shell does, but expands nothing.
func Literal(word string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_-./:@,+%=", r)
	}
	if word != "" && word[0] != '=' && strings.TrimLeftFunc(word, plain) == "" { // zsh expands =word
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// Join returns a command line of these words.
func Join(words ...string) string { return join(Quote, words) }

// JoinLiteral is like [Join], with [Literal] for each word.
func JoinLiteral(words ...string) string { return join(Literal, words) }

func join(quote func(string) string, words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = quote(word)
	}
	return strings.Join(quoted, " ")
}
