// Package chunked splits a state over the Secrets of the kubernetes backend, and writes them in a safe order.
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

// Write replaces the stored parts of a state with chunks, and stops at the first error. The iterator existing yields
// the indexes of the stored parts.
//
// Write creates the additional parts before it overwrites any. A quota may refuse a new part, and the old state is then
// still intact, because a reader ignores what follows its end. If Write is interrupted, the state reads as the old one,
// as the new one or as damaged, but never as missing or empty.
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
