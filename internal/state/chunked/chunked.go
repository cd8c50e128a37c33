// Package chunked has the order in which the Secrets of a live state are written.
package chunked

import (
	"iter"
	"slices"

	"github.com/captf/captf-runner/runner/state"
)

// Split cuts a compressed state as Terraform does.
func Split(compressed []byte) [][]byte {
	return slices.Collect(slices.Chunk(compressed, state.ChunkSize))
}

// Write puts the chunks in the place of the existing parts, and stops at the first error.
//
// New parts come first: a quota may refuse one, and a reader ignores what follows the end of the old state. If Write is
// cut short, the state reads as the old one, the new one or damaged, and never as missing or empty.
func Write(chunks [][]byte, existing iter.Seq[int], put func(part int, data []byte) error, remove func(part int) error) error {
	old := slices.Sorted(existing)
	var added, overwritten []int
	for part := range chunks {
		if slices.Contains(old, part) {
			overwritten = append(overwritten, part)
		} else {
			added = append(added, part)
		}
	}
	for _, part := range slices.Concat(added, overwritten) {
		if err := put(part, chunks[part]); err != nil {
			return err
		}
	}
	for _, part := range slices.Backward(old[len(overwritten):]) { // last first, to leave no gap
		if err := remove(part); err != nil {
			return err
		}
	}
	return nil
}
