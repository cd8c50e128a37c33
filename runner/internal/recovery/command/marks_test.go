package command

import (
	"encoding/binary"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func field(number uint64, parts ...string) string {
	content := strings.Join(parts, "")
	return string(binary.AppendUvarint(binary.AppendUvarint(nil, number<<3|2), uint64(len(content)))) + content
}

// planWith has a mark at a key of the attribute "data", a deposed object at that address, and a change without marks.
func planWith(key string) message {
	const version = "\x08\x03"
	path := field(4, field(1, field(1, "data")), field(1, field(2, field(1, key))))
	return message(version + field(3, field(9, path), field(13, "a.b")) +
		field(3, field(7, "deposed"), field(13, "a.b")) + field(3, field(13, "a.c")))
}

func TestMarksHaveTheFormOfAState(t *testing.T) {
	long := strings.Repeat("k", 256)
	for key, want := range map[string]string{
		"\x00": `"number","value":0`, "\xcc\x80": `"number","value":128`, "\xcd\x01\x02": `"number","value":258`,
		"\xa0": `"string","value":""`, "\xa3a.\"": `"string","value":"a.\""`,
		"\xd9\x20" + long[:32]: `"string","value":"` + long[:32] + `"`, "\xda\x01\x00" + long: `"string","value":"` + long + `"`,
	} {
		got := marksIn(planWith(key))
		want = `[{"type":"get_attr","value":"data"},{"type":"index","value":{"type":` + want + `}}]`
		if !slices.Equal(got["a.b"], []string{want}) || got["a.c"] == nil || len(got["a.c"]) > 0 {
			t.Errorf("%q: got %q, want %s", key, got, want)
		}
	}
}

func TestMarksOfADamagedPlanAreJSON(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		plan := planWith("\xa3key")
		plan[random.IntN(len(plan))] = byte(random.Uint32())
		for _, path := range marksIn(plan[:len(plan)-random.IntN(30)])["a.b"] {
			if !json.Valid([]byte(path)) {
				t.Fatalf("%q has the mark %s", plan, path)
			}
		}
	}
}
