package main

import (
	"encoding/json"
	"testing"
)

func TestAdoptByNameReachesTheTemplate(t *testing.T) {
	for text, want := range map[string]bool{`{"adoptByName": true}`: true, `{}`: false} {
		var w Workspace
		if err := json.Unmarshal([]byte(text), &w.Spec); err != nil {
			t.Fatal(err)
		}
		if spec, err := w.launchSpec(""); err != nil || spec.Template.AdoptByName != want {
			t.Errorf("%s gives %t: %v", text, spec.Template.AdoptByName, err)
		}
	}
}
