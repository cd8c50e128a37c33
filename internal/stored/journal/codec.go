package journal

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/captf/captf-runner/internal/stored/squeeze"
)

// DataKey is the key of the journal in its Secret.
const DataKey = "journal"

// Sizes in bytes of JSON.
const (
	maxPlain = 16 << 10 // a larger journal is gzipped, so that a Secret has room for it
	maxSize  = 64 << 20
)

// ErrUnreadable means that a journal is damaged, or of a later version.
var ErrUnreadable = errors.New("the journal cannot be read")

// compressors are reused, because a new one takes 1 MiB, and an apply writes its journal many times a second.
var compressors = sync.Pool{New: func() any { return squeeze.NewWriter(nil) }}

// Encode returns the journal as JSON, which is gzipped if it is large. It leaves out the empty runs, and returns nil if
// no run is left.
func Encode(j Journal) []byte {
	if j.Version, j.Runs = Version, slices.DeleteFunc(slices.Clone(j.Runs), Run.Empty); len(j.Runs) == 0 {
		return nil
	}
	for i, run := range j.Runs {
		if run.Passed {
			j.Runs[i].Inputs, j.Runs[i].Files = "", ""
		}
	}
	plain, _ := json.Marshal(j) // cannot fail for these types
	if len(plain) <= maxPlain {
		return plain
	}
	var compressed bytes.Buffer
	z := compressors.Get().(*gzip.Writer)
	defer compressors.Put(z)
	z.Reset(&compressed)
	_, _ = z.Write(plain) // cannot fail in memory
	_ = z.Close()
	return compressed.Bytes()
}

// Decode is the inverse of [Encode]. The error matches [ErrUnreadable].
func Decode(data []byte) (j Journal, err error) {
	if len(data) == 0 {
		return j, nil
	}
	if z, plain := gzip.NewReader(bytes.NewReader(data)); plain == nil {
		data, err = io.ReadAll(io.LimitReader(z, maxSize))
	}
	if err = cmp.Or(err, json.Unmarshal(data, &j)); err == nil && j.Version != Version {
		err = fmt.Errorf("it has version %d, and this program reads version %d", j.Version, Version)
	}
	if err != nil {
		return Journal{}, fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	for i, run := range j.Runs {
		j.Runs[i].Passed = run.Inputs == ""
	}
	return j, nil
}
