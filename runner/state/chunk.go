package state

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// Chunk is a Secret that holds a part of a state, reduced to what the reader needs.
type Chunk struct {
	Name        string
	Annotations map[string]string
	// Data is the value of [DataKey], or nil if the Secret lacks that key.
	Data []byte
}

// Source is a state that is stored in Secrets.
type Source struct {
	// Suffix is the object's secret_suffix.
	Suffix string
	// Applied is true if the object has been applied before, so that there must be a state.
	Applied bool
	// Chunks are the Secrets labelled with the suffix, in any order.
	Chunks []Chunk
}

// Ordered returns the chunks in order: the base, then part 1, part 2 and so on. If it fails, the
// error has one of these reasons:
//
//   - [NotFound] or, if Applied is set, [Lost]: there are no chunks
//   - [Corrupt]: there are more than [MaxChunks]
//   - [Inconsistent]: a chunk is missing, duplicate or without data, or a Secret does not have
//     the name of a chunk
//   - [Elsewhere]: the base is a [Pointer]
func (s Source) Ordered() ([]Chunk, error) {
	switch n := len(s.Chunks); {
	case n == 0 && s.Applied:
		return nil, &Error{Reason: Lost, Err: s.missing("although the object was applied: restore a backup, or the next apply creates everything again")}
	case n == 0:
		return nil, &Error{Reason: NotFound, Err: s.missing("yet")}
	case n > MaxChunks:
		return nil, corrupt("more than %d Secrets have the suffix %s: remove the label %s from those that are not chunks", MaxChunks, s.Suffix, naming.LabelStateSuffix)
	}
	parts, err := s.parts()
	if err != nil {
		return nil, err
	}
	ordered := make([]Chunk, len(parts))
	for i, p := range parts {
		switch {
		case p.number < i:
			return nil, inconsistent(p.Name, "it exists twice")
		case p.number > i:
			return nil, s.gap(parts)
		}
		ordered[i] = p.Chunk
	}
	if err := CheckPointer(ordered[0].Data); err != nil {
		return nil, err
	}
	return ordered, nil
}

// part is a chunk and its number. The base has number 0.
type part struct {
	number int
	Chunk
}

// parts returns the chunks sorted by number.
func (s Source) parts() ([]part, error) {
	var parts []part
	for _, c := range s.Chunks {
		n, ok := naming.StatePart(s.Suffix, c.Name)
		if !ok {
			return nil, inconsistent(c.Name, "it has the suffix %s but not the name of a chunk: remove that label", s.Suffix)
		}
		if c.Data == nil {
			return nil, inconsistent(c.Name, "it has no key %s: if the object was never applied, its first init was killed and the next Job repairs it, else restore a backup", DataKey)
		}
		parts = append(parts, part{n, c})
	}
	slices.SortFunc(parts, func(a, b part) int { return cmp.Compare(a.number, b.number) })
	return parts, nil
}

// gap returns the error for chunks that are missing between the given ones, which are in order.
func (s Source) gap(parts []part) error {
	var there, missing []string
	next := 0
	for _, p := range parts {
		for ; next < p.number && len(missing) < MaxChunks; next++ {
			missing = append(missing, naming.StateSecret(s.Suffix, next))
		}
		there, next = append(there, p.Name), p.number+1
	}
	return inconsistent(missing[0], "chunks of the state are missing: %s; found %s: %s",
		strings.Join(missing, ", "), strings.Join(there, ", "), bringBack)
}

// bringBack tells the user what to do about missing chunks.
const bringBack = "bring the missing ones back, for example from a backup of the cluster, or restore a copy of the state"

// cutOff returns the error for a state that continues after the last of its chunks. Terraform fills
// every chunk but the last, so after a full chunk another one must be missing.
func (s Source) cutOff(chunks []Chunk) error {
	last, next := chunks[len(chunks)-1], naming.StateSecret(s.Suffix, len(chunks))
	var there []string
	for _, c := range chunks {
		there = append(there, c.Name)
	}
	if len(last.Data) == ChunkSize {
		return inconsistent(next, "it is missing: the state continues after the last chunk; found %s: %s", strings.Join(there, ", "), bringBack)
	}
	return corrupt("gunzip: %w: the state continues after the last chunk; found %s: either %s is cut off at %d bytes, or %s is missing: %s",
		io.ErrUnexpectedEOF, strings.Join(there, ", "), last.Name, len(last.Data), next, bringBack)
}

func (s Source) missing(detail string) error {
	return fmt.Errorf("secret %s does not exist %s", naming.StateSecret(s.Suffix, 0), detail)
}

// joined reads the concatenation of chunks. It implements [io.ByteReader], so that gunzip reads no
// byte more than it needs.
type joined struct {
	next   func() ([]byte, bool) // returns the data of the next chunk
	data   []byte                // data of the current chunk
	pos    int                   // in data
	before int64                 // number of bytes in earlier chunks
}

func join(chunks []Chunk) *joined {
	return &joined{next: func() (data []byte, ok bool) {
		if len(chunks) == 0 {
			return nil, false
		}
		data, chunks = chunks[0].Data, chunks[1:]
		return data, true
	}}
}

// offset returns the number of bytes read so far.
func (j *joined) offset() int64 { return j.before + int64(j.pos) }

func (j *joined) ReadByte() (byte, error) {
	if j.pos == len(j.data) && !j.advance() {
		return 0, io.EOF
	}
	b := j.data[j.pos]
	j.pos++
	return b, nil
}

func (j *joined) Read(p []byte) (int, error) {
	if j.pos == len(j.data) && !j.advance() {
		return 0, io.EOF
	}
	n := copy(p, j.data[j.pos:])
	j.pos += n
	return n, nil
}

// advance moves to the next chunk that has data.
func (j *joined) advance() bool {
	for j.pos == len(j.data) {
		data, ok := j.next()
		if !ok {
			return false
		}
		j.before += int64(j.pos)
		j.data, j.pos = data, 0
	}
	return true
}
