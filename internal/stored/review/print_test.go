package review

import (
	"strings"
	"testing"
)

func TestOnlySymbolsAreMarked(t *testing.T) {
	const diff = `  ~ resource "a" "b" {
      ~ yaml = <<-EOT
            - stays
          - - goes
          + - comes
        EOT
      + size = 1
    }`
	var got string
	marked(diff, func(_, symbol, _ string) string { got += symbol; return "" })
	if got != "~~-++" {
		t.Errorf("marked %s", got)
	}
	if coloured := Text(diff+"\x1b]0;title\a", true); !strings.Contains(coloured, "\x1b[32m+\x1b[0m size") || strings.Contains(coloured, "title") {
		t.Errorf("%q", coloured)
	}
}
