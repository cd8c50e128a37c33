package explain

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"io"

	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
	"github.com/captf/captf-runner/runner/state"
)

const modeManaged = "managed"

// rawResource is an element of resources in the state.
type rawResource struct {
	Module    string        `json:"module"`
	Mode      string        `json:"mode"`
	Type      string        `json:"type"`
	Name      string        `json:"name"`
	Provider  string        `json:"provider"`
	Instances []rawInstance `json:"instances"`
}

type rawInstance struct {
	IndexKey            json.RawMessage `json:"index_key"`
	Status              string          `json:"status"`
	Deposed             string          `json:"deposed"`
	SchemaVersion       json.Number     `json:"schema_version"`
	Attributes          json.RawMessage `json:"attributes"`
	AttributesFlat      json.RawMessage `json:"attributes_flat"`
	SensitiveAttributes json.RawMessage `json:"sensitive_attributes"`
	Private             string          `json:"private"`
	Dependencies        []string        `json:"dependencies"`
	CreateBeforeDestroy bool            `json:"create_before_destroy"`
	Provider            string          `json:"provider"` // set by OpenTofu if instances have different providers
}

type rawOutput struct {
	Value     json.RawMessage `json:"value"`
	Type      json.RawMessage `json:"type"`
	Sensitive bool            `json:"sensitive"`
}

type rawCheck struct {
	Kind   string `json:"object_kind"`
	Addr   string `json:"config_addr"`
	Status string `json:"status"`
}

// header is a state without resources and outputs.
type header struct {
	envelope.Envelope
	bytes        int64
	digest       string
	keyProviders []string
	checks       []rawCheck
}

// visitor receives the parts of a state as they are read.
type visitor struct {
	resource func(rawResource) error
	output   func(name string, o rawOutput)
	header   header
}

// walk reads a state. The error is a *state.Error with the reason Corrupt, or that of r.
func (v *visitor) walk(r io.Reader) error { return v.walkUpTo(r, state.MaxSize) }

// walkUpTo is like walk with another limit in bytes.
func (v *visitor) walkUpTo(r io.Reader, limit int64) error {
	in := &input{r: r, hash: sha256.New(), limit: limit}
	s := jsonscan.New(in)
	e, err := envelope.Read(s, func(key []byte) error { return v.member(s, string(key)) })
	if err = cmp.Or(err, e.Check()); err != nil {
		return cmp.Or(s.ReadErr(), corrupt("it is not a state: %w", err))
	}
	v.header.Envelope, v.header.bytes, v.header.digest = e, in.n, "sha256:"+hex.EncodeToString(in.hash.Sum(nil))
	return nil
}

// member reads the value of a top-level key.
func (v *visitor) member(s *jsonscan.Scanner, key string) error {
	switch key {
	case "meta":
		return s.Object(func(name []byte) error {
			v.header.keyProviders = append(v.header.keyProviders, string(name))
			return s.Skip()
		})
	case "check_results":
		return s.Decode(&v.header.checks)
	case "outputs":
		return s.Object(func(name []byte) error {
			var o rawOutput
			err := s.Decode(&o)
			if err == nil {
				v.output(string(name), o)
			}
			return err
		})
	case "resources":
		return s.Array(func() error {
			var r rawResource
			if err := s.Decode(&r); err != nil {
				return err
			}
			return v.resource(r)
		})
	}
	return s.Skip()
}

// decode unmarshals JSON with numbers as they are written.
func decode(text json.RawMessage, target any) error {
	if len(text) == 0 {
		return nil
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	return dec.Decode(target)
}

// input counts and hashes what is read, up to the limit.
type input struct {
	r       io.Reader
	hash    hash.Hash
	n       int64
	limit   int64
	nesting nesting
}

func (in *input) Read(p []byte) (int, error) {
	n, err := in.r.Read(p)
	if in.n == 0 && n > 0 && p[0] == gzipStart {
		return 0, corrupt("it is gzip: decompress it first, as with gunzip")
	}
	in.hash.Write(p[:n])
	if in.n += int64(n); in.n > in.limit {
		return 0, corrupt("it has more than %d bytes", in.limit)
	}
	if !in.nesting.fits(p[:n]) {
		return 0, corrupt("it is nested more than %d levels deep", MaxDepth)
	}
	return n, err
}

// gzipStart is the first byte of gzip data. No JSON starts with it.
const gzipStart = 0x1f

func corrupt(format string, args ...any) error {
	return &state.Error{Reason: state.Corrupt, Err: fmt.Errorf(format, args...)}
}
