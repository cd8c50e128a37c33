package provenance

import (
	"reflect"
	"strings"
	"testing"
)

func TestRule(t *testing.T) {
	const never, ifAllGo, ifAnyGoes = 0, 1, 2 // how many of the two plans with deletes stop
	file := func(name string, sets ...string) File { return File{name, sets} }
	prod, pipe := file("prod.tfvars", "size"), file("", "size")
	gives := func(size string, files ...File) func(*Facts) {
		return func(f *Facts) { f.Now.Files, f.Now.Values = files, map[string]string{"size": size} }
	}
	had := func(last []File, then func(*Facts)) func(*Facts) {
		return func(f *Facts) { f.Last.Files = last; then(f) }
	}
	at := func(commit string, k Kinship, ancestors ...string) func(*Facts) {
		return func(f *Facts) { f.Now.Commit, f.Kinship, f.Now.Ancestors = commit, k, ancestors }
	}
	identities := func(last, now string) func(*Facts) {
		return func(f *Facts) { f.Last.Commit, f.Now.Commit, f.Last.Identity, f.Now.Identity = "", "", last, now }
	}
	const edit = "the import of job j"
	for name, tt := range map[string]struct {
		change func(*Facts)
		stops  int
		says   string
	}{
		"the same inputs":                  {func(*Facts) {}, never, ""},
		"a later commit":                   {at("c9", Related), never, ""},
		"a shallow clone of the next one":  {at("c3", Unknown, "c2"), never, ""},
		"an amended commit":                {at("c2b", Related, "c1"), never, ""},
		"a squash merge in a fresh clone":  {at("s", Unknown, "c1"), ifAllGo, "commit s is not known to follow"},
		"another repository":               {at("x", Unknown), ifAllGo, "another repository"},
		"an ancestor":                      {at("c0", Behind), ifAnyGoes, "c0, an ancestor of the applied commit c2"},
		"a clone that was not pulled":      {at("c1", Unknown), ifAnyGoes, "c1, an ancestor"},
		"another or a renamed folder":      {func(f *Facts) { f.Now.Folder = "terraform" }, ifAllGo, `"terraform", and the last apply had "infra"`},
		"the same identity without git":    {identities("a", "a"), never, ""},
		"another identity without git":     {identities("a", "b"), ifAllGo, "nothing shows"},
		"a copy without git":               {func(f *Facts) { f.Now.Commit, f.Now.Identity = "", "a" }, ifAllGo, "nothing shows"},
		"no record":                        {func(f *Facts) { f.Last = Inputs{} }, ifAllGo, "nothing shows"},
		"an edited file":                   {gives("1", prod), never, ""},
		"an added file":                    {gives("1", prod, file("more.tfvars", "size")), never, ""},
		"a renamed file":                   {gives("3", file("live.tfvars", "size")), never, ""},
		"another environment's file":       {gives("1", file("stage.tfvars", "size")), ifAnyGoes, "prod.tfvars, and this run has another value or none for size"},
		"a missing file":                   {gives(""), ifAnyGoes, "prod.tfvars"},
		"a file of unused variables":       {func(f *Facts) { f.Last.Values, f.Now.Files = nil, nil }, never, ""},
		"a pipe in place of a file":        {gives("1", pipe), ifAllGo, "prod.tfvars"},
		"a pipe again":                     {had([]File{pipe}, gives("3", pipe)), never, ""},
		"an edited pipe":                   {had([]File{pipe}, gives("1", pipe)), ifAllGo, "a pipe"},
		"a file in place of a pipe":        {had([]File{pipe}, gives("1", prod)), ifAllGo, "a pipe"},
		"a missing pipe":                   {had([]File{prod, pipe}, gives("1", prod)), ifAnyGoes, "a pipe"},
		"another file beside a usual pipe": {had([]File{prod, file("")}, gives("1", file("stage.tfvars", "size"), file(""))), ifAnyGoes, "prod.tfvars"},
		"a repeat":                         {func(f *Facts) { f.Repeats, f.Modules = true, "d1 d2" }, never, ""},
		"a repeat of an older release":     {func(f *Facts) { f.Repeats, f.Last = true, Inputs{} }, never, ""},
		"a repeat with a moved module":     {func(f *Facts) { f.Repeats, f.Modules = true, "d0 d2" }, ifAnyGoes, "files of module.db are"},
		"a folder with a moved module":     {func(f *Facts) { f.Modules = "d0 d2" }, never, ""},
		"a repeat after an edit":           {func(f *Facts) { f.Repeats, f.Edit, f.Now = true, edit, Inputs{} }, ifAnyGoes, "apply the folder"},
		"the same commit after an edit":    {func(f *Facts) { f.Edit = edit }, ifAnyGoes, edit},
		"a changed folder after an edit":   {func(f *Facts) { f.Edit, f.Now.Changed = edit, true }, never, ""},
	} {
		last := Inputs{Source{Folder: "infra", Commit: "c2", Ancestors: []string{"c1"}, Files: []File{prod}}, map[string]string{"size": "3"}}
		f := Facts{Last: last, Now: last}
		tt.change(&f)
		var d Doubt
		if err := d.Set(Compare(f).Encode()); err != nil {
			t.Fatal(err)
		}
		d = d.With(Modules{"module.db": "d1", "module.net": "d2"})
		all, some, none := d.Stop(Plan{Loses: true}), d.Stop(Plan{Loses: true, Keeps: true}), d.Stop(Plan{})
		if (all != "") != (tt.stops >= ifAllGo) || (some != "") != (tt.stops == ifAnyGoes) || none != "" || !strings.Contains(all, tt.says) {
			t.Errorf("%s: a plan that deletes all gets %q, some %q, and none %q", name, all, some, none)
		}
	}
}

func TestShallowClonesHandOnTheirAncestors(t *testing.T) {
	last := Source{Commit: "c2", Ancestors: []string{"c1"}}
	if got := (Source{Commit: "c3"}).WithAncestors([]string{"c2"}, last); !got.descendsFrom("c1") {
		t.Errorf("the next commit has %v", got.Ancestors)
	}
	if got := (Source{Commit: "x2"}).WithAncestors([]string{"x1"}, last); got.descendsFrom("c1") {
		t.Errorf("an unrelated commit has %v", got.Ancestors)
	}
}

// This text is what users have stored. It has to open in every later version.
func TestStoredSource(t *testing.T) {
	const text = `{"folder":"infra","commit":"c2","changed":true,"ancestors":["c1"],"place":"p","files":[{"name":"a.tfvars","sets":["n"]}],` +
		`"typed":["env"],"trunk":{"commit":"m2","ancestors":["m1"]},"readings":[{"variable":"v","stack":"s","output":"o","context":"c","namespace":"n"}]}`
	want := Source{"infra", "c2", true, []string{"c1"}, "p", []File{{"a.tfvars", []string{"n"}}}, []string{"env"}, Trunk{"m2", []string{"m1"}},
		[]Reading{{"v", "s", "o", "c", "n"}}}
	if got := Decode(text); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}
