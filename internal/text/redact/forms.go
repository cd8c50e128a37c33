package redact

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/runner/result"
)

var base64s = []*base64.Encoding{base64.StdEncoding, base64.URLEncoding, base64.RawStdEncoding, base64.RawURLEncoding}

// forms returns the forms in which the value v may appear in text. It may contain duplicates.
// A line of v counts on its own if it has at least minLine bytes.
func forms(v string, minLine int) []string {
	if !worthHiding(v) {
		return nil
	}
	var all []string
	// The runtimes normalise all strings, and control characters are removed from printed text.
	for _, whole := range slices.Compact([]string{strings.TrimSpace(v), v, cty.NormalizeString(v), result.Plain(v)}) {
		all = append(all, escaped(whole)...)
		for _, enc := range base64s {
			all = append(all, enc.EncodeToString([]byte(whole)))
		}
	}
	for line := range strings.Lines(v) {
		// Trimmed, because lines are often printed with another indentation.
		if line = strings.TrimSpace(line); len(line) >= minLine && worthHiding(line) {
			for _, form := range slices.Compact([]string{line, cty.NormalizeString(line), result.Plain(line)}) {
				all = append(all, escaped(form)...)
			}
		}
	}
	return all
}

// escaped returns v as it is and as it is written in quotes and in URLs.
func escaped(v string) []string {
	all := []string{
		v,
		hclQuoted(v),
		unquote(strconv.Quote(v)),
		url.QueryEscape(v),
		url.PathEscape(v),
		url.User(v).String(),
	}
	for _, once := range slices.Compact([]string{jsonQuoted(v, true), jsonQuoted(v, false)}) {
		// JSON inside a JSON string, such as jsonencode() in a diagnostic.
		all = append(all, once, jsonQuoted(once, true), jsonQuoted(once, false))
	}
	slices.Sort(all)
	return slices.Compact(all) // frees the copies of a large value
}

func jsonQuoted(v string, escapeHTML bool) string {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(escapeHTML)
	if err := enc.Encode(v); err != nil {
		return v // cannot happen: strings can always be encoded
	}
	return unquote(strings.TrimSuffix(b.String(), "\n"))
}

var hclEscapes = strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`, `"`, `\"`, `\`, `\\`, "${", "$${", "%{", "%%{")

// hclQuoted returns v as HCL writes it in quotes. Package hclwrite could do this, but it links
// go-cmp, whose initialisation would take an eighth of the runner's start-up time.
func hclQuoted(v string) string {
	var b strings.Builder
	for _, r := range hclEscapes.Replace(cty.NormalizeString(v)) {
		switch {
		case unicode.IsPrint(r):
			b.WriteRune(r)
		case r < 1<<16:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			fmt.Fprintf(&b, `\U%08x`, r)
		}
	}
	return b.String()
}

// unquote removes the quotes around q but keeps the escapes.
func unquote(q string) string { return q[1 : len(q)-1] }
