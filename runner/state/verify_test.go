package state

import (
	"bytes"
	"compress/gzip"
	"errors"
	"slices"
	"strings"
	"testing"
)

func gzipText(text string) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.Bytes()
}

func verifyInPieces(data []byte) error {
	var chunks []Chunk
	for piece := range slices.Chunk(data, 7) {
		chunks = append(chunks, Chunk{Data: piece})
	}
	return Verify(join(chunks).next)
}

func TestVerify(t *testing.T) {
	for text, want := range map[string]error{
		`{"version":4}`: nil,
		`{"version":3}`: nil,
		`{"encryption_version":"v0","encrypted_data":"AA=="}`:                            nil,
		`{"version":4,"outputs":{"a":{"value":"` + strings.Repeat("x", MaxSize) + `"}}}`: nil,
		`{"version":5}`:  Corrupt,
		`{"version":4}x`: Corrupt,
		`{}`:             Corrupt,
		``:               Corrupt,
	} {
		if err := verifyInPieces(append(gzipText(text), "surplus"...)); !errors.Is(err, want) {
			t.Errorf("%.60s: %v, want %v", text, err, want)
		}
	}
}

func TestVerifyNoticesEveryCut(t *testing.T) {
	data := gzipText(`{"version":4,"resources":[]}`)
	for n := range data {
		if err := verifyInPieces(data[:n]); !errors.Is(err, Corrupt) {
			t.Errorf("%d of %d bytes: %v", n, len(data), err)
		}
	}
}

func TestSizeWarning(t *testing.T) {
	for size, want := range map[int64]bool{0: false, 838_860: false, 838_861: true, ChunkSize: true, ChunkSize + 1: false} {
		if got := SizeWarning(size); (got != "") != want {
			t.Errorf("%d bytes: %q", size, got)
		}
	}
}
