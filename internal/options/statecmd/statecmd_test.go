package statecmd

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for line, want := range map[string]string{
		"import a.b -no-color -- -id":    "import -no-color -input=false LOCK -- a.b -id",
		"state rm a.b --dry-run c.d":     "state rm -no-color -dry-run LOCK -- a.b c.d",
		"state list -id=7":               "state list -no-color -id=7",
		"":                               "needs a command",
		"apply":                          "use the operation apply",
		"state show a.b":                 "a log must not get values",
		"-chdir=x state list":            "does not run",
		"providers lock":                 "takes no arguments",
		"taint a.b -lock=false":          "always takes the lock",
		"state mv -state-out=x a.b c.d":  "does not pass -state-out",
		"state rm -dry-run=false a.b":    "does not pass -dry-run",
		"import -var=password=x a.b one": "does not pass -var to import: put --var before",
	} {
		c, err := parse(strings.Fields(line))
		if got := strings.Join(c.Args("LOCK"), " "); err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %q, %v; want %q", line, got, err, want)
		}
	}
}

func TestNoOtherFlagReachesTheRuntime(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	words := []string{"a.b", "c.d", "", "-", "--", "-dry-run", "--lock=false", "-state=x", "-id=1", "-id", "-no-color", "-allow-missing"}
	harmless := []string{"-no-color", "-input=false", "-auto-approve", "-dry-run", "-id=1", "-allow-missing"}
	for range 5000 {
		args := strings.Fields(rules[random.IntN(len(rules))].name)
		for range random.IntN(5) {
			args = append(args, words[random.IntN(len(words))])
		}
		c, err := parse(args)
		if err != nil {
			continue
		}
		for _, arg := range c.Args("LOCK") {
			if arg == "--" {
				break
			}
			if strings.HasPrefix(arg, "-") && !slices.Contains(harmless, arg) || arg == dryRun && c.Edits {
				t.Fatalf("%q gives %+v", args, c)
			}
		}
	}
}
