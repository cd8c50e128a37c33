package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

// oracle summarises a state in another way, with encoding/json. It returns nil for an invalid state.
func oracle(doc []byte) *Summary {
	var top map[string]json.RawMessage
	if json.Unmarshal(doc, &top) != nil || top == nil {
		return nil
	}
	var envelope struct {
		Version, Serial uint64
		Lineage         string
		Tool            string `json:"terraform_version"`
		Encryption      string `json:"encryption_version"`
	}
	if json.Unmarshal(doc, &envelope) != nil {
		return nil
	}
	var outputs map[string]map[string]json.RawMessage
	var resources []map[string]json.RawMessage
	sum := &Summary{Serial: envelope.Serial, Lineage: envelope.Lineage, TerraformVersion: envelope.Tool, Size: int64(len(doc))}
	for key, target := range map[string]any{"outputs": &outputs, "resources": &resources} {
		if raw, ok := top[key]; ok && json.Unmarshal(raw, target) != nil {
			return nil
		}
	}
	if _, ok := top["outputs"]; ok {
		sum.Outputs = map[string]Output{}
	}
	for name, o := range outputs {
		out := Output{Value: o["value"], Type: o["type"]}
		if raw, ok := o["sensitive"]; ok && json.Unmarshal(raw, &out.Sensitive) != nil {
			return nil
		}
		sum.Outputs[name] = out
	}
	for _, r := range resources {
		if string(r["mode"]) == `"managed"` {
			sum.Resources++
			var instances []json.RawMessage
			_ = json.Unmarshal(r["instances"], &instances) // only a list has any
			sum.Instances += len(instances)
		}
	}
	if envelope.Encryption != "" {
		sum.Outputs, sum.Resources, sum.Instances = nil, 0, 0
		return sum
	}
	if envelope.Version != 4 {
		return nil
	}
	return sum
}

// check compares the reader with the oracle, on input that arrives at once, in two parts, and byte by
// byte.
func check(t *testing.T, doc []byte) {
	t.Helper()
	want := oracle(doc)
	half := len(doc) / 2
	for _, r := range []io.Reader{
		bytes.NewReader(doc),
		io.MultiReader(bytes.NewReader(doc[:half]), bytes.NewReader(doc[half:])),
		iotest.OneByteReader(bytes.NewReader(doc)),
	} {
		got, err := ReadJSON(r)
		if err != nil && !errors.Is(err, Corrupt) && !errors.Is(err, Encrypted) {
			t.Fatalf("%q: %v has no reason", doc, err)
		}
		if !reflect.DeepEqual(want, got) {
			t.Fatalf("%q from a %T: %v\n(-oracle +got)\n%s", doc, r, err, cmp.Diff(want, got))
		}
	}
}

// Each text is the value of a key that the reader skips.
func TestGrammar(t *testing.T) {
	for _, value := range []string{
		`0`, `-0`, `12`, `-1.50`, `1e5`, `1E+5`, `1.0e-10`, `"a"`, `""`, `"\"\\\/\b\f\n\r\t\u00e9\uD83D\uaAfF"`, `true`, `false`, `null`,
		`[]`, `{}`, `[[],{},[{}]]`, ` [ 1 , "a" , { "b" : [ ] } ] `, "\t{\r\n\"a\":\n1}\n", `{"a":{"b":{"c":[[[1]]]}}}`, "\"\x7f\u0080\"",
		`"` + strings.Repeat("x", 300) + `\n"`, `[` + strings.Repeat(`1,`, 300) + `1]`, strings.Repeat("[", 200) + strings.Repeat("]", 200),
		strings.Repeat(`[{"a":`, 100) + "1" + strings.Repeat("}]", 100),

		``, `-`, `+1`, `.5`, `1.`, `01`, `1e`, `1e+`, `--1`, `0x1`, `1 2`, `"`, `"\`, `"\x"`, `"\u12"`, `"\u12g4"`, "\"\n\"", "\"\x00\"", "\"\x1f\"",
		`tru`, `True`, `truee`, `nul`, `fals`, `[`, `]`, `[1`, `[1,]`, `[,1]`, `[1 2]`, `[1}`, `{`, `}`, `{"a"}`, `{"a":}`, `{"a":1,}`, `{,}`,
		`{"a":1]`, `{a:1}`, `{"a" 1}`, `{"a":1 "b":2}`, `{1:2}`, `[[]`, `[]]`, `{"a":[}]`, "\v1", "\u00a01", "1\x00", `'a'`, `[1,2]3`, `{"a":1}{`,
	} {
		check(t, []byte(`{"version":4,"x":`+value+`,"serial":3}`))
		check(t, []byte(`{"version":4,"x":`+value))
		check(t, []byte(`{"version":4,"outputs":{"o":{"value":`+value+`}}}`))
	}
}

func TestDepth(t *testing.T) {
	nested := func(inner string) *strings.Reader { // 9,999 deep around inner
		return strings.NewReader(`{"version":4,"x":` + strings.Repeat(`[{"a":`, 4999) + inner + strings.Repeat("}]", 4999) + `}`)
	}
	if _, err := ReadJSON(nested("[1]")); err != nil {
		t.Error(err)
	}
	_, err := ReadJSON(nested("[[1]]"))
	wantReason(t, err, Corrupt, "")
	if !strings.Contains(err.Error(), "exceeded max depth") {
		t.Errorf("got %v", err)
	}
}

// This test takes states and changes a byte, or removes or duplicates a piece. The reader and the
// oracle must still agree.
func TestDamagedStates(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 7))
	for range 1500 {
		doc := repeating(rnd)
		check(t, doc)
		i := rnd.IntN(len(doc))
		j := min(len(doc), i+1+rnd.IntN(40))
		switch rnd.IntN(3) {
		case 0:
			doc[i] = "{}[]\",:\\ \n1atnf-.e\x00"[rnd.IntN(19)]
		case 1:
			doc = append(doc[:i:i], doc[j:]...)
		case 2:
			doc = append(doc[:j:j], doc[i:]...)
		}
		if !repeatsKey(doc) {
			check(t, doc)
		}
	}
}

// repeating returns a state whose resources are very similar.
func repeating(rnd *rand.Rand) []byte {
	values := []string{`1`, `"a"`, `"b c"`, `true`, `null`, `[]`, `{}`, `[1,2]`, `[{"k":1},{"k":"x"}]`, `{"k":[true]}`, `"\""`, `[[[0]]]`, `-1.5e3`}
	members := make([]string, 1+rnd.IntN(5))
	for i := range members {
		members[i] = fmt.Sprintf("\n      \"m%d\": ", i)
	}
	var b bytes.Buffer
	b.WriteString("{\n  \"version\": 4,\n  \"serial\": 2,\n  \"resources\": [")
	for i := range 2 + rnd.IntN(5) {
		if i > 0 {
			b.WriteString(",")
		}
		b.WriteString("\n    {\n      \"mode\": \"managed\",\n      \"instances\": [{")
		for k, m := range members {
			if k > 0 {
				b.WriteString(",")
			}
			b.WriteString(m + values[(k+rnd.IntN(2))%len(values)])
		}
		b.WriteString("\n      }]\n    }")
	}
	b.WriteString("\n  ],\n  \"x\": " + values[rnd.IntN(len(values))] + "\n}\n")
	return b.Bytes()
}

// repeatsKey reports whether a key that the reader knows may occur twice in the same object. Then
// the oracle ignores the first value, while the reader checks its type and may reject it.
func repeatsKey(doc []byte) bool {
	for _, key := range []string{"version", "serial", "lineage", "outputs", "value", "type", "sensitive", "resources"} {
		if bytes.Count(doc, []byte(`"`+key+`"`)) > 1 {
			return true
		}
	}
	return bytes.Contains(doc, []byte(`\u`)) // an escaped key might be one of them
}

func TestEscapedKeys(t *testing.T) {
	check(t, []byte(`{"v\u0065rsion":4,"outputs":{"a\"b":{"v\u0061lue":1},"\u00fc":{}},"resourc\u0065s":[{"mod\u0065":"managed"}]}`))
	check(t, []byte(`{"version":4,"encryption\u005fversion":"v0"}`))
}

// If a key is repeated, the last value counts, and nothing of the first one is left.
func TestRepeatedKeys(t *testing.T) {
	got, err := ReadJSON(strings.NewReader(`{"version":3,"serial":1,"lineage":"a","terraform_version":"1","outputs":{"a":{}},"resources":[{"mode":"managed"}],
		"version":4,"serial":0,"lineage":"","terraform_version":"","outputs":{"b":{"value":1,"sensitive":true,"value":2,"sensitive":null}},"resources":[{"mode":"managed","mode":"data"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	want := &Summary{Outputs: map[string]Output{"b": {Value: []byte("2")}}, Size: got.Size}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func FuzzReadJSON(f *testing.F) {
	for _, name := range []string{"tofu.json", "terraform.json", "tofu-encrypted.json"} {
		f.Add(testdata(f, name))
	}
	f.Add(repeating(rand.New(rand.NewPCG(1, 1))))
	f.Add([]byte(`{"version":4,"serial":18446744073709551615,"outputs":{"a":{"value":{"b":[1,2]},"type":"x","sensitive":true}},"resources":[{"mode":"data"},{"mode":"managed"}]}`))
	f.Add([]byte(`{"version":4,"resources":[{"a":[{"b":1},{"b":1},{"b":[1]}]},{"a":[{"b":1}]}]}`))
	f.Add([]byte(`{"version":4,"version":null,"outputs":null,"\u0076":"\ud800"}`))
	f.Add([]byte(`[`))
	f.Fuzz(func(t *testing.T, doc []byte) {
		if utf8.Valid(doc) && !repeatsKey(doc) {
			check(t, doc)
		}
	})
}

// Whatever bytes the Secrets contain, the result is a summary or a typed error.
func FuzzRead(f *testing.F) {
	good := gz(testdata(f, "tofu.json"))
	f.Add(good, []byte{}, "x")
	f.Add(good[:100], good[100:], base+"-part-1")
	f.Add(good, []byte("left behind"), base+"-part-1")
	f.Add([]byte{0x1f, 0x8b}, []byte(nil), base)
	f.Fuzz(func(t *testing.T, first, second []byte, name string) {
		s := Source{Suffix: testSuffix, Chunks: []Chunk{{Name: base, Data: first}, {Name: name, Data: second}}}
		sum, err := s.Read()
		var e *Error
		switch {
		case err == nil && (sum == nil || name != base+"-part-1"):
			t.Errorf("%q: %v and no error", name, sum)
		case err != nil && !errors.As(err, &e):
			t.Errorf("%v has no reason", err)
		case err != nil && e.Reason != Encrypted && sum != nil:
			t.Errorf("%v with a summary", err)
		}
	})
}
