package journal

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/captf/captf-runner/internal/files/atomicfile"
)

// File is a [Store] in the file at this path. Swap compares the version without locking the file, which is safe because
// only the holder of the state lock adds to the journal.
type File string

func (f File) String() string { return string(f) }

// Load implements [Store].
func (f File) Load(context.Context) ([]byte, string, error) {
	data, err := os.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", nil
	}
	return data, digest(data), err
}

func digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// Swap implements [Store].
func (f File) Swap(ctx context.Context, version string, data []byte) (string, error) {
	path := string(f)
	ifUnchanged := func(do func() error) error {
		if _, now, err := f.Load(ctx); err != nil || now != version {
			return cmp.Or(err, ErrConflict)
		}
		return do()
	}
	if data == nil {
		return "", ifUnchanged(func() error { return os.Remove(path) })
	}
	err := atomicfile.WriteVia(path, bytes.NewReader(data), 0o600, func(next, path string) error {
		keepOwner(next, path)
		return ifUnchanged(func() error { return os.Rename(next, path) })
	})
	if err != nil {
		return "", err
	}
	return digest(data), nil
}
