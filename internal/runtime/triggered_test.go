package runtime

import "testing"

func TestOnlyItsReasonMarksAChangeAsTriggered(t *testing.T) {
	for change, want := range map[string]bool{
		`"resource":{"addr":"a.b"},"reason":"replace_triggered_by"`:                      true,
		`"resource":{"addr":"a.b"},"reason":"cannot_update"`:                             false,
		`"resource":{"addr":"a.b","resource_key":"\"reason\":\"replace_triggered_by\""}`: false,
	} {
		if e, ok := parseEvent([]byte(`{"type":"planned_change","change":{` + change + `}}`)); !ok || e.Triggered != want {
			t.Errorf("%s: triggered is %t", change, e.Triggered)
		}
	}
}
