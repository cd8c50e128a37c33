package explain

import (
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/captf/captf-runner/runner/state"
)

// nested returns a state whose JSON has leaf at this depth.
func nested(depth int, leaf string) string {
	depth -= 5 // the state, its resources, one of them, its instances, one of them
	return document("1", "a", resource("x_y", `"attributes":`+strings.Repeat(`{"a":`, depth)+leaf+strings.Repeat("}", depth)), "")
}

func TestMaxDepth(t *testing.T) {
	deepest := nested(MaxDepth, `"[\"{\\"`)
	if _, err := Read(iotest.OneByteReader(strings.NewReader(deepest))); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	beginning, _, _ := strings.Cut(nested(MaxDepth+1, "LEAF"), "LEAF")
	_, err := Diff(strings.NewReader(deepest), io.MultiReader(strings.NewReader(beginning), iotest.ErrReader(errors.New("read on"))))
	if !errors.Is(err, state.Corrupt) || !strings.Contains(err.Error(), "more than 256 levels") {
		t.Errorf("past the limit: %v", err)
	}
}

func TestDiffCostsTheSameAtAnyDepth(t *testing.T) {
	allocated := func(depth int) uint64 {
		list := "[" + strings.Repeat("0,", 10000)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		diff(t, nested(depth, list+"1]"), nested(depth, list+"2]"))
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if flat, deep := allocated(6), allocated(MaxDepth-1); deep > 4*flat {
		t.Errorf("%d bytes allocated for a deep list, %d for the same at the top", deep, flat)
	}
}

// Trying each step both as a wrapper and as a name, one after the other, would never end.
func TestMarkAmongManyWrappers(t *testing.T) {
	value := strings.Repeat(`{"type":"dynamic","value":`, 100) + `{"a":1,"b":2}` + strings.Repeat("}", 100)
	mark := strings.Repeat(`{"type":"get_attr","value":"value"},`, 50) + `{"type":"get_attr","value":"b"}`
	d := read(t, document("1", "a", resource("x_y", `"attributes":`+value+`,"sensitive_attributes":[[`+mark+`]]`), ""))
	if len(d.Sensitive) != 1 || !strings.HasSuffix(d.Sensitive[0].Path, ".b") {
		t.Errorf("sensitive: %+v, want only b", d.Sensitive)
	}
}
