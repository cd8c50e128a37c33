package root

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Each part of a split file gives its variable the value that the whole file gives it.
func TestSplitKeepsEveryValue(t *testing.T) {
	values := []string{`"x # y"`, "<<EOT\nb = 1\nEOT", "<<-EOT\n  indented\n  EOT", "[\n1, # one\n2,\n]", `{ a = "}" }`, "(\n3\n)", `"é" // end`, "4 /* c */"}
	random := rand.New(rand.NewPCG(1, 2))
	files := []VarFile{{Name: "a.json", Content: []byte(`{"//": "a comment", "a": "${x}", "b": [1, {"c": 12345678901234567890}], "c": null}`)}}
	for range 200 {
		var text string
		for _, name := range []string{"a", "b", "c"} {
			text += name + " = " + values[random.IntN(len(values))] + "\n"
		}
		files = append(files, VarFile{Name: "a.tfvars", Content: []byte(strings.ReplaceAll(text, "\n", []string{"\n", "\r\n"}[random.IntN(2)]))})
	}
	for _, file := range files {
		var whole Inputs
		parts, err := file.Split()
		if err != nil || whole.Add(file) != nil || len(parts) != 3 {
			t.Fatalf("%q: %d parts, %v", file.Content, len(parts), err)
		}
		for name, part := range parts {
			var alone Inputs
			if err := alone.Add(part); err != nil || !slices.Equal(alone.Names(), []string{name}) || !slices.Equal(alone.Leaves(name), whole.Leaves(name)) {
				t.Errorf("%q has the part %q: %v", file.Content, part.Content, err)
			}
		}
	}
}
