package result

import (
	"encoding/json"
	"slices"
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

func TestListTakesItsRoomFromTheSteps(t *testing.T) {
	for mark, isList := range map[string]bool{`"listed":true`: true, `"tainted":true`: false} {
		cause := `{"objects":[{` + mark + `,"address":"` + strings.Repeat("c", 900) + `"}]}`
		r := &Result{Op: "apply", Steps: slices.Repeat([]Step{{Name: "recover"}}, 20)}
		r.Error = &Error{Kind: KindStep, Reason: ReasonRecovery, Cause: json.RawMessage(cause)}
		r.Error.Resources = slices.Repeat([]ErrorResource{{Address: "a.b", Summary: strings.Repeat("s", 250)}}, 9)
		short, err := Decode(Encode(r))
		if err != nil {
			t.Fatal(err)
		}
		keepsCause, keepsSteps := short.Error.Cause != nil, len(short.Steps) == len(r.Steps)
		if len(short.Error.Resources) != len(r.Error.Resources) || keepsCause != isList || keepsSteps == isList {
			t.Errorf("%s: %s", mark, Encode(r))
		}
	}
}

func TestLongPlanYieldsToTheErrorAndTheChanges(t *testing.T) {
	r := &Result{Op: "apply", Plan: full(100).Plan, Changes: &Changes{Add: 100}}
	if got := decode(t, Encode(r)); got.Changes == nil || len(got.Plan.Resources) == 0 {
		t.Errorf("a success has the changes %v, and %d resources", got.Changes, len(got.Plan.Resources))
	}
	r.Error = full(2).Error
	if got := decode(t, Encode(r)); got.Error.Tail != Tail(r.Error.Tail) || len(got.Error.Resources) != 2 {
		t.Errorf("a failure has the error %+v", got.Error)
	}
}
