package input

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestWithFirstSource(t *testing.T) {
	const ours = `filesystem_mirror{path="/m"}`
	const oursJSON = `{"provider_installation":{"filesystem_mirror":[{"path":"/m"}]`
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), "") }
	random := rand.New(rand.NewPCG(1, 2))
	for _, tt := range []struct{ config, want, sources string }{
		{"# provider_installation {", "#provider_installation{provider_installation{" + ours + "direct{}}", ""},
		{"a {}\nprovider_installation {\n direct { a = \"}\" }\n}\nb {}", "a{}provider_installation{" + ours + `direct{a="}"}}b{}`, `direct{a="}"}}`},
		{`{}`, oursJSON + `,"direct":[{}]}}`, ""},
		{`{"provider_installation": { }}`, oursJSON + `}}`, "{}"},
		{`{"provider_installation": {"z": [], "a": []}}`, oursJSON + `,"z":[],"a":[]}}`, `{"z":[],"a":[]}`},
		{`{"provider_installation": 1}`, "", ""},
		{"provider_installation {", "", ""},
	} {
		got, sources, err := withFirstSource([]byte(tt.config), "/m")
		if squeeze(string(got)) != tt.want || squeeze(sources) != tt.sources || (err != nil) != (tt.want == "") {
			t.Errorf("%s: got %s with the sources %q, error %v", tt.config, got, sources, err)
		}
		for range 100 { // a damaged file gets the mirror or an error
			at := random.IntN(len(tt.config))
			damaged := tt.config[:at] + tt.config[at+1:]
			if got, _, err := withFirstSource([]byte(damaged), "/m"); err == nil && strings.Count(string(got), `"/m"`) != 1 {
				t.Errorf("%s: got %s", damaged, got)
			}
		}
	}
}
