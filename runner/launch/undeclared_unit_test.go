package launch

import (
	"encoding/json"
	"testing"
)

func TestWhichVariablesAreUndeclared(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*Spec)
		want   bool
	}{
		"declared":                  {func(*Spec) {}, false},
		"a value":                   {func(s *Spec) { s.Variables["zone"] = []byte("1") }, true},
		"a source":                  {func(s *Spec) { s.VariablesFrom = []VariableSource{{Name: "zone"}} }, true},
		"another file declares it":  {func(s *Spec) { s.Variables["region"] = []byte("1") }, false},
		"somebody has written root": {func(s *Spec) { s.Variables["zone"], s.Files[mainFile] = []byte("1"), []byte("{}") }, false},
	} {
		files, _ := Root{Declared: []string{"size"}}.Files()
		files["providers.tf"] = []byte(`variable "region" {}` + "\n" + `provider "a" { zone = 1 }`)
		files["notes.txt"] = []byte("zone")
		spec := Spec{Files: files, Variables: map[string]json.RawMessage{"size": []byte("3")}}
		row.change(&spec)
		if err := spec.checkDeclared(); (err != nil) != row.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
