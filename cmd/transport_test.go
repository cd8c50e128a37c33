package cmd

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Package webtest says why.
func TestTestsWithAServerLeaveTheDefaultTransport(t *testing.T) {
	list := exec.Command("go", "list", "-test", "-tags", "integration,matrix,privileged,e2e,torture", "-f", `{{.ImportPath}} {{join .Deps " "}}`, "../...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	withServer := 0
	for line := range strings.Lines(string(out)) {
		packages := strings.Fields(line)
		if !strings.HasSuffix(packages[0], ".test") || !slices.Contains(packages, "net/http/httptest") {
			continue
		}
		withServer++
		if !slices.Contains(packages, ours+"/internal/test/webtest") {
			t.Errorf("%s links httptest, so it has to import internal/test/webtest", packages[0])
		}
	}
	if withServer == 0 {
		t.Error("go list has shown no test with a server")
	}
}
