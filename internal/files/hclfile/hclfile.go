// Package hclfile reads and parses a file in HCL, within limits that keep the parser from exhausting memory or the stack.
package hclfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
)

// MaxSize is the maximum size of a file to parse. A parsed file takes about a hundred times its size in memory, and the
// runner is meant to use little memory. Real files are far smaller.
const MaxSize = 1 << 20

// maxDepth is the maximum nesting depth of a file to parse. The parser is recursive, and a much
// deeper file would crash the process with a stack overflow.
const maxDepth = 10_000

// [Read] returns these errors for a file that is not safe to parse, as opposed to an I/O error.
var (
	ErrTooLarge   = errors.New("the file is larger than 1 MiB or nested too deep")
	ErrNotRegular = errors.New("not a regular file")
)

// IsJSON reports whether a file of this name is in the JSON syntax.
func IsJSON(name string) bool { return strings.HasSuffix(name, ".json") }

// Read returns the content of a regular file that is safe to parse.
func Read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() { // opening a pipe would wait for a writer
		return nil, fmt.Errorf("%s: %w", path, ErrNotRegular)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	src, err := io.ReadAll(io.LimitReader(f, MaxSize+1))
	if err == nil && (len(src) > MaxSize || TooDeep(src)) {
		err = fmt.Errorf("%s: %w", path, ErrTooLarge)
	}
	return src, err
}

// TooDeep reports whether src may be nested deeper than maxDepth, by brackets or by consecutive unary operators. It
// also counts the brackets and operators in strings and comments, which only makes it stricter.
func TooDeep(src []byte) bool {
	depth, unary := 0, 0
	for _, c := range src {
		switch c {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth = max(0, depth-1)
		case '-', '!':
			unary++
		case ' ', '\t', '\r', '\n':
			continue
		}
		if c != '-' && c != '!' {
			unary = 0
		}
		if depth > maxDepth || unary > maxDepth {
			return true
		}
	}
	return false
}

// Parse returns the body of a file, or as much of it as is valid.
func Parse(src []byte, name string) (hcl.Body, hcl.Diagnostics) {
	return parse(src, name, IsJSON(name))
}

func parse(src []byte, name string, isJSON bool) (hcl.Body, hcl.Diagnostics) {
	parser := func() (*hcl.File, hcl.Diagnostics) { return hclsyntax.ParseConfig(src, name, hcl.InitialPos) }
	if isJSON {
		parser = func() (*hcl.File, hcl.Diagnostics) { return json.Parse(src, name) }
	}
	f, diags := parser()
	if f == nil || f.Body == nil {
		return hcl.EmptyBody(), diags
	}
	return f.Body, diags
}

// Attributes parses a file that may contain only attributes, such as a variable file, and returns them. An error names
// the line, but quotes no value, since values may be secret.
func Attributes(src []byte, name string, isJSON bool) (hcl.Attributes, error) {
	if len(src) > MaxSize || TooDeep(src) {
		return nil, fmt.Errorf("%s: %w", name, ErrTooLarge)
	}
	body, diags := parse(src, name, isJSON)
	if diags.HasErrors() {
		return nil, SyntaxError(name, diags)
	}
	attributes, diags := body.JustAttributes()
	if !diags.HasErrors() {
		return attributes, nil
	}
	if !isJSON {
		// The original summary names the block, and that name may be part of a secret value.
		diags[0].Summary = "Unexpected block"
	}
	return nil, SyntaxError(name, diags)
}

// SyntaxError turns the first diagnostic into an error with the file's name, the position and the summary. It leaves
// out the diagnostic's detail, which may quote secrets from the source.
func SyntaxError(name string, diags hcl.Diagnostics) error {
	if at := diags[0].Subject; at != nil {
		name = fmt.Sprintf("%s:%d:%d", name, at.Start.Line, at.Start.Column)
	}
	return fmt.Errorf("%s: %s", name, diags[0].Summary)
}
