package root

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestOutlineSkipsFileThatIsNestedTooDeep(t *testing.T) {
	dir := filetest.Tree(t, map[string]string{"deep.tf": "locals { a = " + strings.Repeat("(", 900_000), "main.tf": `resource "a" "b" {}`})
	outline, err := ReadOutline(dir)
	if err != nil || !outline.Declares("a.b") {
		t.Errorf("outline = %+v, error %v", outline, err)
	}
}
