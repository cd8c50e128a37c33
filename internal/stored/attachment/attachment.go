// Package attachment is the format of a document that a run keeps in Secrets of its Job: one gzip stream,
// cut into parts that are named by naming.Part.
package attachment

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/captf/captf-runner/internal/stored/squeeze"
)

// Key is the key of a part in its Secret.
const Key = "gzip"

const (
	partSize = 900 << 10
	maxParts = 16 // keeps one Job from filling etcd
)

// ErrTooLarge means that a document needs too many Secrets.
var ErrTooLarge = errors.New("too large for the Secrets of a Job")

// PlanJSON returns the name of the first Secret with the JSON of a Job's plan.
func PlanJSON(job string) string { return job + "-plan-json" }

// Diff returns the name of the first Secret with a plan's whole diff. review is the name of the Secret that has the
// plan's review, with only the start of a long diff.
func Diff(review string) string { return review + "-diff" }

// Backup returns the name of the first Secret with the state that a Job found before it edited it.
func Backup(job string) string { return job + "-backup" }

// Split compresses a document, and cuts it into parts that each fit into a Secret.
func Split(document []byte) ([][]byte, error) {
	compressed := squeeze.Fit(squeeze.Bytes(document), maxParts*partSize)
	if len(compressed) > maxParts*partSize {
		return nil, fmt.Errorf("%w: %d bytes when compressed, and the limit is %d", ErrTooLarge, len(compressed), maxParts*partSize)
	}
	return slices.Collect(slices.Chunk(compressed, partSize)), nil
}

// Join is the inverse of [Split]. It calls part for n = 0, 1 and so on, until part returns nil.
func Join(part func(n int) ([]byte, error)) ([]byte, error) {
	var compressed bytes.Buffer
	for n := range maxParts {
		data, err := part(n)
		if err != nil {
			return nil, err
		}
		if data == nil {
			break
		}
		compressed.Write(data)
	}
	z, err := gzip.NewReader(&compressed)
	if err != nil {
		return nil, fmt.Errorf("it is missing or damaged: %w", err)
	}
	return io.ReadAll(z)
}
