package plan

import (
	"fmt"
	"io"
	"os"
)

// MinKeySize is the minimum size of a plan key in bytes.
const MinKeySize = 32

// maxKeySize keeps ReadKey from reading a large file that is not a key.
const maxKeySize = 64 << 10

// ReadKey reads the plan key at path. The key may be random bytes, so every byte counts, even a
// final newline. ReadKey returns an error if the file cannot be read, or has fewer than
// [MinKeySize] bytes or more than 64 KiB.
func ReadKey(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("plan key: %w", err)
	}
	defer f.Close()
	key, err := io.ReadAll(io.LimitReader(f, maxKeySize+1))
	if err != nil {
		return nil, fmt.Errorf("plan key: %w", err)
	}
	if len(key) > maxKeySize {
		return nil, fmt.Errorf("plan key %s: more than %d bytes: this is not a key", path, maxKeySize)
	}
	if err := checkKey(key); err != nil {
		return nil, fmt.Errorf("%w (in %s)", err, path)
	}
	return key, nil
}

func checkKey(key []byte) error {
	if len(key) < MinKeySize {
		return fmt.Errorf("plan key: %d bytes, need at least %d: make one with head -c 32 /dev/urandom", len(key), MinKeySize)
	}
	return nil
}
