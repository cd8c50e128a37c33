package command

import (
	"archive/zip"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestReadChanges(t *testing.T) {
	change := func(at, action, reason string) string { return field(3, field(9, action), reason, field(13, at)) }
	known := change("a.same", "", "") + change("a.new", "\x08\x01", "") + change("a.again", "\x08\x07", "\x60\x09") + change("a.tainted", "\x08\x06", "\x60\x01")
	for saved, want := range map[string]string{
		known: "true create a.new replace a.again replace a.tainted [a.again]", change("a.same", "", ""): "true []",
		known + change("a.odd", "\x08\x2a", ""): "false []", known + field(30, "an action"): "false []",
	} {
		var file strings.Builder
		archive := zip.NewWriter(&file)
		_ = archive.AddFS(fstest.MapFS{"tfplan": {Data: []byte(saved)}})
		archive.Close()
		changes, triggered := ReadChanges(filetest.Tree(t, map[string]string{"plan": file.String()}) + "/plan")
		got := fmt.Sprint(changes != nil, " ")
		for _, c := range changes {
			got += c.Action + " " + c.Address + " "
		}
		if got += fmt.Sprint(triggered); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
