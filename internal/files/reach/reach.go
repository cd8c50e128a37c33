// Package reach tells whether the strings in a module show exactly which files outside the root module it reads. Only
// then may the plan hash, or the digest of a git checkout or an upload, leave out other files. The package also tells which
// files of its own folder a module mentions, and finds the paths below ~ that it names.
package reach

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Unbounded reports whether the module in dir may read any file outside the root module, which is in rootDir. That is
// so if the module names a folder that contains the root module or the module itself, or builds a path with dirname or
// abspath. Both paths are absolute, without links.
func Unbounded(dir, rootDir string) (bool, error) {
	named, err := Ancestors(dir, rootDir)
	if err != nil || len(named) > 0 {
		return true, err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if root.IsConfig(entry.Name()) && buildsPath(filepath.Join(dir, entry.Name())) {
			return true, nil
		}
	}
	return false, err
}

// Ancestors returns the folders outside the root that the module in dir names, and that contain the root or
// the module.
func Ancestors(dir, rootDir string) (found []string, err error) {
	named, err := root.Above(dir, rootDir)
	for _, pattern := range named {
		contains := subpath.Contains(pattern.Dir, rootDir) || (pattern.Dir != dir && subpath.Contains(pattern.Dir, dir))
		if contains && !subpath.Contains(rootDir, pattern.Dir) {
			found = append(found, pattern.Dir)
		}
	}
	return found, err
}

var pathCall = lazyregexp.New(`\b(dirname|abspath)\s*\(`)

// buildsPath reports whether a configuration file calls dirname or abspath. A comment does not count.
func buildsPath(path string) bool {
	src, _ := os.ReadFile(path) // the runtime reports a file that it cannot read
	if !pathCall().Match(src) {
		return false
	}
	if strings.HasSuffix(path, ".json") {
		return true
	}
	tokens, _ := hclsyntax.LexConfig(src, path, hcl.InitialPos)
	for _, token := range tokens {
		name := string(token.Bytes)
		if token.Type == hclsyntax.TokenIdent && (name == "dirname" || name == "abspath") {
			return true
		}
	}
	return false
}
