package folder

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/shell"
)

var (
	envFile    = lazyregexp.New(`^\.env(rc)?($|\.)`)
	varFile    = lazyregexp.New(`\.tfvars(\.json)?$`)
	sampleFile = lazyregexp.New(`\b(example|sample|template|dist)\b`)
)

// checkPrivate refuses private files that the run does not seem to need, because colleagues can read the upload. It does
// not leave them out, since a script or a downloaded module might then take a default in silence.
func (t *tree) checkPrivate(given []string) error {
	private := slices.DeleteFunc(t.files(), func(path string) bool {
		isGiven := func(other string) bool {
			info, err := os.Stat(other)
			return err == nil && os.SameFile(info, t.entries[path].FileInfo)
		}
		return !t.isPrivate(path) || slices.Contains(t.exempt, path) || slices.ContainsFunc(given, isGiven) || t.isRead(path)
	})
	if len(private) == 0 {
		return nil
	}
	return fmt.Errorf("git does not track %s, and the upload is stored in the cluster: name each that the run does not need in a %s, "+
		"and confirm the others as with --include %s", t.firstNames(private), ignoreFile, shell.Quote(private[0]))
}

// isPrivate reports whether git does not track a file, and its name is one under which people keep the secrets of their
// shell or of an environment. Without git, nothing tells a private variable file from a shared one.
func (t *tree) isPrivate(path string) bool {
	name := filepath.Base(path)
	isLoaded := filepath.Dir(path) == t.root && root.IsAutoLoaded(name)
	hasValues := varFile().MatchString(name) && !isLoaded && t.workTree != ""
	return (envFile().MatchString(name) || hasValues) && !sampleFile().MatchString(name) && !t.tracked[path]
}

// isRead reports whether the configuration reads a file, or a link that is not private leads to it.
func (t *tree) isRead(path string) bool {
	for link, e := range t.entries {
		if e.target == path && !t.isPrivate(link) {
			return true
		}
	}
	return slices.ContainsFunc(t.usage.Reads, func(read usage.Read) bool {
		if read.Glob == "" || read.Path == "" {
			return read.Path == path
		}
		name := within(read.Path, path)
		return subpath.Contains(read.Path, path) && usage.Matches(usage.Alternatives(read.Glob), name) && !usage.Matches(usage.Alternatives(read.Excludes...), name)
	})
}
