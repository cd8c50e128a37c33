// Package providercache shares downloaded providers between runs, through a directory that any number of them use at
// once.
//
// The runtimes' own plugin cache is not suitable. A provider is unpacked into it in place, so other runs see half a
// file, and a root module without a lock file downloads over a provider that they are running.
//
// Here the runtime never writes to the cache. The entries that fit its lock file are offered to it as a filesystem
// mirror, ahead of its own sources, which it still asks for their versions. What it downloads is added after init, each
// package by one rename, and never changes. So there is no lock that a killed run could leave.
package providercache

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// The layout of the cache. An entry is the directory SOURCES/HOST/NAMESPACE/TYPE/VERSION/OS_ARCH.
const (
	incomingDir = "incoming" // beside SOURCES: entries that are being written
	packageDir  = "package"  // in an entry: the provider's files
	hashFile    = "hash"     // in an entry: their checksum, as a lock file has it
	// receiptPrefix starts the name of an empty file in an entry. It says that a runtime has checked a
	// download of this package against the checksums of a lock file, see [pin.receipt].
	receiptPrefix = "fits-"
)

// Cache is the cache as one run uses it.
type Cache struct {
	path    string
	shelf   string // the subdirectory with the entries for this run's provider sources
	dir     *workdir.Dir
	lock    lockFile    // the root module's lock file, as it was before init
	damaged []packageID // not to be offered, even if the cache is read-only
}

// Open returns the cache at path for a run whose root module is in place. The argument sources is any text that says
// where the run's providers come from. Runs share entries only if that text is the same, so no run gets a version or a
// build that its own sources do not have.
func Open(path, sources string, dir *workdir.Dir) *Cache {
	return &Cache{path: path, shelf: filepath.Join(path, digest(sources)), dir: dir, lock: readLockFile(dir.LockFile())}
}

// Offer fills the mirror [workdir.Dir.Offered] with links to the entries that the root's lock file allows.
func (c *Cache) Offer() error {
	if err := os.Mkdir(c.dir.Offered(), 0o700); err != nil {
		return err
	}
	vouched := map[string]string{}
	for _, id := range packages(c.shelf) {
		entry := filepath.Join(c.shelf, string(id))
		hash, err := os.ReadFile(filepath.Join(entry, hashFile))
		if err != nil || slices.Contains(c.damaged, id) {
			continue // the runtime downloads it, and Keep reports the entry
		}
		if pin := c.lock.pins[id.provider()]; !pin.allows(id.version(), string(hash)) {
			if _, err := os.Stat(filepath.Join(entry, pin.receipt())); err != nil {
				continue
			}
			vouched[id.provider()] = string(hash)
		}
		link := filepath.Join(c.dir.Offered(), string(id))
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o700), os.Symlink(filepath.Join(entry, packageDir), link)); err != nil {
			return err
		}
	}
	return c.lock.add(c.dir.LockFile(), vouched)
}

// packageID is HOST/NAMESPACE/TYPE/VERSION/OS_ARCH.
type packageID string

func (id packageID) provider() string { return path.Dir(path.Dir(string(id))) }
func (id packageID) version() string  { return path.Base(path.Dir(string(id))) }

// packages lists the packages for this platform in a directory that is laid out as an unpacked mirror.
func packages(dir string) (all []packageID) {
	names, _ := fs.Glob(os.DirFS(dir), "*/*/*/*/"+runtime.GOOS+"_"+runtime.GOARCH) // fails only for a bad pattern
	for _, name := range names {
		all = append(all, packageID(name))
	}
	return all
}

func digest(lines ...string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}
