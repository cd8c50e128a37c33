package review

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestComment(t *testing.T) {
	diff := WithLosses(`  ~ size = 1 -> 2`, []Change{{Address: "a.new", Action: "create"}, {Address: "a.old", Action: "delete"}})
	got := Review{Summary: "1 to create, 1 to delete", Hash: "p3:1", Diff: diff}.Comment("prod", "a note")
	want := strings.ReplaceAll(`### Plan of ' prod '

'''text
1 to create, 1 to delete
p3:1
a note
'''

**This plan deletes or replaces:**

'''diff
-   a.old (delete)
'''

<details><summary>Diff</summary>

'''diff
!   size = 1 -> 2
'''

</details>
`, "'", "`")
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// outsideCode returns the lines that CommonMark reads as outside a fenced block.
func outsideCode(page string) (lines []string) {
	fence := ""
	for line := range strings.SplitSeq(page, "\n") {
		text := strings.TrimSpace(line)
		switch rest := strings.TrimLeft(text, "`"); {
		case fence == "" && strings.HasPrefix(text, "```"):
			fence = strings.TrimSuffix(text, rest)
		case fence == "":
			lines = append(lines, line)
		case strings.HasPrefix(text, fence) && rest == "":
			fence = ""
		}
	}
	return append(lines, fence)
}

func TestTextStaysTextAndFits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"`", "```", "\n", "\n\n", "\r", "\x1b[0m", "  + ", "@all", "<<-EOT", "</details>", "<b>", "\n/merge", "é", "\xff"}
	text := func() (text string) {
		for range random.IntN(12) {
			times := 1
			if random.IntN(30) == 0 {
				times = random.IntN(30_000)
			}
			text += strings.Repeat(pieces[random.IntN(len(pieces))], times)
		}
		return text
	}
	own := []string{"", "**This plan deletes or replaces:**", "<details><summary>Diff</summary>", "</details>"}
	cut := 0
	for range 200 {
		diff := WithLosses(text(), []Change{{Address: text(), Action: "delete"}})
		page := Review{Summary: text(), Hash: text(), Diff: diff}.Comment(text(), text())
		if len(page) > 65_000 || !utf8.ValidString(page) || strings.Contains(page, "\n/") || strings.Contains(page, "\r") {
			t.Fatalf("%d bytes: %.300q", len(page), page)
		}
		lines := outsideCode(page)
		if span, named := strings.CutPrefix(lines[0], "### Plan of "); named {
			ticks, _, _ := strings.Cut(span, " ")
			if strings.Trim(ticks, "`") != "" || strings.Count(span, ticks) != 2 || !strings.HasSuffix(span, " "+ticks) {
				t.Fatalf("the name leaves its code span: %q", lines[0])
			}
		}
		for _, line := range lines[1:] {
			if !slices.Contains(own, line) && !strings.HasPrefix(line, "**This diff is cut") {
				t.Fatalf("%.300q is outside the fences", line)
			}
		}
		cut += strings.Count(page, pageCut)
	}
	if cut == 0 {
		t.Error("no page was too long")
	}
}
