package sandbox

import (
	"errors"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

func TestAdviceForDocker(t *testing.T) {
	for tail, want := range map[string]string{
		"Error: dial tcp: lookup db.infra.svc on 127.0.0.53:53: no such\nhost":       "--pod",
		"Error: dial tcp:\nlookup db.infra.svc on 127.0.0.53:53: server misbehaving": "--pod",
		"ssh: Could not resolve hostname git.infra.svc: Name or service not known":   "--pod",
		"Error: Unauthorized": "captf debug again",
		"Error: Invalid function argument: lookup failed to find key":                  "",
		"Error: UnauthorizedOperation: You are not authorized to perform this request": "",
	} {
		got := AdviceForDocker(&failure.Error{Err: errors.New("a provider refused or failed"), Tail: tail})
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: the advice is %q, want %q", tail, got, want)
		}
	}
}
