package proc

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyAScriptWithoutALastExecMayKeepSignals(t *testing.T) {
	for text, want := range map[string]bool{
		"\x7fELF":                                   false,
		"#!/bin/sh\nexec tofu \"$@\"\n\n":           false,
		"#!/bin/sh\nlogin\nA=1 exec tofu \"$@\"":    false,
		"#!/bin/sh\ntofu \"$@\"\n":                  true,
		"#!/bin/sh\nexec tofu \"$@\" | tee log\n":   true,
		"#!/bin/sh\nexec 2>log\ntofu \"$@\"\n":      true,
		"#!/bin/sh\ntofu \"$@\"\nexec >/dev/null\n": true,
	} {
		file := filepath.Join(t.TempDir(), "tofu")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := MayKeepSignals(file); got != want {
			t.Errorf("%q: got %t", text, got)
		}
	}
}
