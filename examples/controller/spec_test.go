package main

import (
	"encoding/json"
	"slices"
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

func TestPolicyAndPassEnvReachTheTemplate(t *testing.T) {
	var w Workspace
	if err := json.Unmarshal([]byte(`{"policy": "/check", "passEnv": ["TF_TOKEN_*"]}`), &w.Spec); err != nil {
		t.Fatal(err)
	}
	if spec, err := w.launchSpec(""); err != nil || spec.Template.Policy != "/check" || !slices.Equal(spec.Template.PassEnv, []string{"TF_TOKEN_*"}) {
		t.Errorf("%+v: %v", spec.Template, err)
	}
}
