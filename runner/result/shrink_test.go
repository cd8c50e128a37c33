package result

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestCauseDisplacesNoQuestion(t *testing.T) {
	for reason, keepsCause := range map[Reason]bool{ReasonRecovery: false, ReasonProvider: true} {
		r := &Result{Op: "apply", Error: &Error{Kind: KindStep, Reason: reason, Cause: json.RawMessage(`"` + strings.Repeat("c", 1000) + `"`)}}
		for range 10 {
			r.Error.Resources = append(r.Error.Resources, ErrorResource{Address: "a.b", Summary: strings.Repeat("s", 300)})
		}
		var short Result
		if err := json.Unmarshal(Encode(r), &short); err != nil {
			t.Fatal(err)
		}
		keepsAll := len(short.Error.Resources) == len(r.Error.Resources)
		if (short.Error.Cause != nil) != keepsCause || keepsAll == keepsCause {
			t.Errorf("%s: %d resources are left, and %d bytes of the cause", reason, len(short.Error.Resources), len(short.Error.Cause))
		}
	}
}
