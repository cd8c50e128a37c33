package state

import (
	"compress/gzip"
	"fmt"
	"io"
)

// Read returns a summary of the state. It keeps the outputs in memory, but nothing else that grows
// with the state. An error is an [*Error]: that of [Source.Ordered], or one with one of these
// reasons:
//
//   - [Inconsistent]: the last chunk is certainly missing
//   - [Corrupt]: the chunks are not gzip, end too early or are not JSON, or the state has a
//     version other than 4
//   - [TooLarge]: the state has more than [MaxSize] bytes
//   - [Encrypted]: OpenTofu encrypted the state. In this case Read also returns a summary,
//     without outputs and resources.
func (s Source) Read() (*Summary, error) {
	chunks, err := s.Ordered()
	if err != nil {
		return nil, err
	}
	src := join(chunks)
	sum, err := ReadJSON(&member{src: src, cutOff: func() error { return s.cutOff(chunks) }})
	if sum != nil {
		sum.Chunks = len(chunks)
		sum.CompressedSize = src.offset()
		sum.InputsHash = chunks[0].Annotations[AnnotationInputsHash]
	}
	return sum, err
}

// Open returns a reader for the state, which is decompressed as it is read. Open returns the errors
// of [Source.Ordered]; the reader returns errors with the reasons [Inconsistent], [Corrupt] and
// [TooLarge], as [Source.Read] does.
func (s Source) Open() (io.Reader, error) {
	whole, err := s.OpenUnlimited()
	if err != nil {
		return nil, err
	}
	return &bounded{r: whole, left: MaxSize}, nil
}

// OpenUnlimited is like [Source.Open] for a state of any size. A few Secrets can hold gigabytes, so
// do not read it into memory.
func (s Source) OpenUnlimited() (io.Reader, error) {
	chunks, err := s.Ordered()
	if err != nil {
		return nil, err
	}
	return &member{src: join(chunks), cutOff: func() error { return s.cutOff(chunks) }}, nil
}

// member reads the first gzip member of src and ignores what follows it, such as a chunk left
// behind when the state shrank. Every error other than io.EOF has a reason; if the chunks end too
// early, it is the error of cutOff.
type member struct {
	src    *joined
	cutOff func() error
	z      *gzip.Reader
}

func (m *member) Read(p []byte) (int, error) {
	if m.z == nil {
		z, err := gzip.NewReader(m.src)
		if err != nil {
			return 0, corrupt("it is not gzip: %w", err)
		}
		z.Multistream(false)
		m.z = z
	}
	n, err := m.z.Read(p)
	switch err {
	case nil, io.EOF:
		return n, err
	case io.ErrUnexpectedEOF:
		return n, m.cutOff()
	}
	return n, corrupt("gunzip: %w", err)
}

var errTooLarge = fmt.Errorf("the state is too large: it has more than %d bytes; it may be sound, so save it with captf state pull, "+
	"split it or make it smaller with the runtime, and bring it back with captf state push --force", MaxSize)

// bounded is a reader with a size limit. The field left has the number of bytes that may still be read. Beyond that,
// Read returns an error with the reason [TooLarge].
type bounded struct {
	r    io.Reader
	left int64
}

func (b *bounded) Read(p []byte) (int, error) {
	n, err := b.r.Read(p)
	if b.left -= int64(n); b.left < 0 {
		return 0, &Error{Reason: TooLarge, Err: errTooLarge}
	}
	return n, err
}
