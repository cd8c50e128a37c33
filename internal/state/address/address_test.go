package address

import "testing"

func TestInstance(t *testing.T) {
	for _, c := range []struct{ module, mode, key, want string }{
		{"", "managed", "", "a.b"},
		{"", "data", "null", "data.a.b"},
		{"module.m[0]", "managed", "1", "module.m[0].a.b[1]"},
		{"module.m", "data", `"\b"`, `module.m.data.a.b["\u0008"]`},
	} {
		if got := Instance(Resource(c.module, c.mode, "a", "b"), []byte(c.key)); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestWithoutKeys(t *testing.T) {
	tests := []struct{ in, want string }{
		{"module.a", "module.a"},
		{"module.a[0].module.b[12]", "module.a.module.b"},
		{`module.a["x"].module.b`, "module.a.module.b"},
		{`module.a["x]y"].module.b`, "module.a.module.b"},
		{`module.a["x]\"[.module.z"].module.b["\\"]`, "module.a.module.b"},
	}
	for _, tt := range tests {
		if got := WithoutKeys(tt.in); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.in, got, tt.want)
		}
	}
}

func TestInModule(t *testing.T) {
	for in, want := range map[string]string{
		"a.b":               "a.b",
		"data.x.y":          "data.x.y",
		"module.m.data.x.y": "data.x.y",
		"module.data.a.b":   "a.b",
		`module.m["data.z"].module.n[0].a.b["data.z"]`: "a.b",
		"": "",
	} {
		if got := InModule(in); got != want {
			t.Errorf("%s: got %s, want %s", in, got, want)
		}
	}
}

func TestKey(t *testing.T) {
	if got, want := Key("a\x01\a\u00a0\t\"\\${é\U000e0001"), `["a\u0001\u0007\u00a0\t\"\\$${é\U000e0001"]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
