// Package squeeze compresses whatever has to fit into Secrets. The bytes that it gives depend on the version of Go, so
// compare and hash only what they decompress to.
package squeeze

import (
	"bytes"
	"compress/gzip"
	"io"
)

// level is the lowest at which Go's gzip compresses base64, such as an encrypted state. At the default level it may
// store that as it is.
const level = 7

// SecretSize is how many bytes a Secret holds.
const SecretSize = 1 << 20

// NewWriter returns a gzip writer.
func NewWriter(w io.Writer) *gzip.Writer {
	z, _ := gzip.NewWriterLevel(w, level) // the level is valid
	return z
}

// Bytes returns data as a gzip stream.
func Bytes(data []byte) []byte {
	var compressed bytes.Buffer
	z := NewWriter(&compressed)
	_, _ = z.Write(data) // cannot fail in memory
	_ = z.Close()
	return compressed.Bytes()
}

// Reach returns the largest size that [Fit] tries to bring down to limit. The best compression gains up to 6 %.
func Reach(limit int) int { return limit + limit/16 }

// Fit compresses a gzip stream again, at the best level, if it is a little longer than limit. That takes several times
// as long, so any other stream is returned as it is. The result may still be too long.
func Fit(compressed []byte, limit int) []byte {
	if len(compressed) <= limit || len(compressed) > Reach(limit) {
		return compressed
	}
	var again bytes.Buffer
	if recompress(&again, compressed, gzip.BestCompression) != nil || again.Len() >= len(compressed) {
		return compressed
	}
	return again.Bytes()
}

// DefaultSize returns the size that a gzip stream has after a program has written its content again, at the default
// level of Go 1.27 and later. For a damaged stream it returns the present size.
func DefaultSize(compressed []byte) int {
	var size counter
	if recompress(&size, compressed, gzip.DefaultCompression) != nil {
		return len(compressed)
	}
	return int(size)
}

func recompress(to io.Writer, compressed []byte, level int) error {
	plain, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return err
	}
	plain.Multistream(false)
	z, _ := gzip.NewWriterLevel(to, level) // the level is valid
	if _, err := io.Copy(z, plain); err != nil {
		return err
	}
	return z.Close()
}

type counter int

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}
