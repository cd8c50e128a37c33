package main

import (
	"strings"
	"testing"
)

func TestSingleDashes(t *testing.T) {
	for line, want := range map[string]string{
		"launch destroy tc/a -no-color -input=false -auto-approve": "launch destroy tc/a --auto-approve",
		"launch plan tc/a -var a=1 -target=a.b -destroy -n x":      "launch plan tc/a --var a=1 --target=a.b --destroy -n x",
		"launch plan tc/a -nprod -ojson --var -no-color -f -out":   "launch plan tc/a -nprod -ojson --var -no-color -f -out",
		"state ls -namespace x -- -no-color":                       "state ls --namespace x -- -no-color",
		"launch plan tc/a -out=tfplan":                             "--approve HASH",
		"launch apply tc/a -lock=false":                            "always takes the lock",
		"launch apply tc/a -input=true":                            "use --var",
	} {
		args, err := withDoubleDashes((&app{flags: newConfigFlags()}).newRootCommand(), strings.Fields(line))
		if got := strings.Join(args, " "); err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %q, %v; want %s", line, got, err, want)
		}
	}
}
