package passenv

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

func TestWhichCLIArgsAreRefused(t *testing.T) {
	for value, want := range map[string]bool{
		"-target=a.b":                    true,
		"-no-color\n--exclude a.b":       true,
		`'-target=a.b["x y"]'`:           true,
		`"-target-file"=list`:            true,
		`-var "a=\"" -exclude-file=list`: true,
		"":                               false,
		"-var target=a.b -targets":       false,
		`-var 'flags=x -target=a.b'`:     false,
	} {
		err := CheckCLIArgs(func(string) string { return value }, naming.Apply, nil, false)
		if (err != nil) != want {
			t.Errorf("%q: %v", value, err)
		}
	}
}

func TestShellWordsUndoesQuoting(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	letters := []rune("a-= \t\n'\"\\é")
	for range 1000 {
		words := make([]string, random.IntN(4))
		for i := range words {
			for range 1 + random.IntN(6) {
				words[i] += string(letters[random.IntN(len(letters))])
			}
		}
		if got := shellWords(shell.Join(words...)); !slices.Equal(got, words) {
			t.Fatalf("got %q, want %q", got, words)
		}
	}
}
