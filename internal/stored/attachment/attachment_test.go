package attachment

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"
)

func TestOnlyAllPartsMakeADocument(t *testing.T) {
	noise := make([]byte, maxParts*partSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	if _, err := Split(noise); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v, want ErrTooLarge", err)
	}
	document := noise[:2*partSize]
	parts, err := Split(document)
	if err != nil || len(parts) != 3 {
		t.Fatalf("%d parts, %v", len(parts), err)
	}
	for have := range len(parts) + 1 {
		got, err := Join(func(n int) ([]byte, error) { return append(parts[:have:have], nil)[n], nil })
		if whole := have == len(parts); whole != (err == nil) || whole && !bytes.Equal(got, document) {
			t.Errorf("%d parts give %d bytes, %v", have, len(got), err)
		}
	}
}
