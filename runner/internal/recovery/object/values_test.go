package object

import "testing"

func TestUnconfirmedArgument(t *testing.T) {
	env := Attributes{"spec.0.env.0.name": "A", "spec.0.env.0.value": "1"}
	for name, tt := range map[string]struct {
		planned, read Attributes
		unknown       []string
		staysUnknown  bool
		want          string
	}{
		"a block in front":       {planned: env, read: Attributes{"spec.0.env.0.name": "B", "spec.0.env.1.name": "A", "spec.0.env.1.value": "1"}},
		"another block's value":  {planned: env, read: Attributes{"spec.0.env.0.name": "B", "spec.0.env.0.value": "1", "spec.0.env.1.name": "A"}, want: "spec"},
		"another spelling":       {planned: Attributes{"spec.0.cpu": "0.5"}, read: Attributes{"spec.0.cpu": "500m"}},
		"in ignore_changes":      {planned: Attributes{"data.k": "1"}, read: Attributes{"data.k": "2"}, want: "data"},
		"missing":                {planned: Attributes{"data.k": "v"}, want: "data"},
		"never read":             {planned: Attributes{"wait_for_service_account_token": "true", "binary_data.k": "v"}},
		"left to the server":     {unknown: []string{"id", "spec.0.ip"}},
		"a lost password":        {unknown: []string{"data"}, want: "data"},
		"a lost value in blocks": {unknown: []string{"spec.0.ip"}, staysUnknown: true, want: "spec"},
	} {
		create := Change{Type: "kubernetes_secret", After: tt.planned, Unknown: tt.unknown, Configured: map[string]bool{"data": true, "spec": true}}
		imported := Change{Before: tt.read, After: tt.read}
		if tt.staysUnknown {
			imported.Unknown = tt.unknown
		}
		if got := create.Unconfirmed(imported); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}
