package providercache

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// Evict removes the cache entries that were offered to init and no longer match their checksum, and returns their
// names. If there are any, init must run again, and then downloads them. The argument failure is the error that init
// has printed, or "".
//
// A provider may have gigabytes, so Evict verifies only the suspect entries: those that init's error names, and those
// whose checksum is missing from the lock file after init.
func (c *Cache) Evict(failure string) (evicted []string, err error) {
	selected := readLockFile(c.dir.LockFile())
	for _, id := range packages(c.dir.Offered()) {
		entry := filepath.Join(c.shelf, string(id))
		hash, _ := os.ReadFile(filepath.Join(entry, hashFile)) // without it, the entry is damaged too
		pin := selected.pins[id.provider()]
		_, name, _ := strings.Cut(id.provider(), "/")
		suspect := strings.Contains(failure, name) || pin.version == id.version() && !pin.allows(id.version(), string(hash))
		if !suspect || intact(filepath.Join(entry, packageDir), string(hash)) {
			continue
		}
		c.discard(entry)
		c.damaged = append(c.damaged, id)
		evicted = append(evicted, string(id))
	}
	if len(evicted) == 0 {
		return nil, nil
	}
	// Init may have locked the checksum of the damaged files.
	if err := errors.Join(c.dir.ForgetCache(), c.lock.restore(c.dir.LockFile())); err != nil {
		return evicted, err
	}
	return evicted, c.Offer()
}

func intact(dir, want string) bool {
	got, err := checksum(dir, func(name string) ([]byte, error) { return workdir.Sum(filepath.Join(dir, name)) })
	return err == nil && got == want
}

// discard removes a directory of the cache, if it can. It renames the directory first, so that no other run sees it
// half removed.
func (c *Cache) discard(dir string) {
	aside := filepath.Join(c.path, incomingDir, rand.Text())
	if os.MkdirAll(filepath.Dir(aside), 0o777) == nil && os.Rename(dir, aside) == nil {
		_ = os.RemoveAll(aside)
	}
}
