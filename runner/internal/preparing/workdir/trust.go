package workdir

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/root"
)

// standInMark starts a lock file that only stands in for the root's own.
const standInMark = "# captf-runner uses this file in place of the root's own during a recovery.\n"

var hashes = lazyregexp.New(`(?m)^\s*hashes\s*=\s*\[[^]]*\]`)

// TrustProviders keeps the commands that follow init from checking the providers again, until restore is called.
// Every command hashes every provider that has hashes in the lock file. For a large one that takes longer
// than the command itself, and a recovery has many commands. If the file cannot be replaced, they check.
func (d *Dir) TrustProviders() (restore func()) {
	own := filepath.Join(d.Path, "own"+root.LockFile)
	text, err := os.ReadFile(d.LockFile())
	if err != nil || os.Rename(d.LockFile(), own) != nil { // it may be a link to the user's file
		return func() {}
	}
	restore = func() { _ = os.Rename(own, d.LockFile()) }
	if os.WriteFile(d.LockFile(), append([]byte(standInMark), hashes().ReplaceAll(text, nil)...), 0o600) != nil {
		restore()
	}
	return restore
}

// IsStandIn reports whether a file is the lock file of a run that was killed during [Dir.TrustProviders].
func IsStandIn(path string) bool {
	if filepath.Base(path) != root.LockFile {
		return false
	}
	text, err := os.ReadFile(path)
	return err == nil && (len(text) == 0 || bytes.HasPrefix(text, []byte(standInMark)))
}
