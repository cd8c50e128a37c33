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
		"another block's value":  {planned: env, read: Attributes{"spec.0.env.0.name": "B", "spec.0.env.0.value": "1", "spec.0.env.1.name": "A"}, want: "spec.0.env"},
		"another spelling":       {planned: Attributes{"spec.0.cpu": "0.5"}, read: Attributes{"spec.0.cpu": "500m"}},
		"in ignore_changes":      {planned: Attributes{"data.k": "1"}, read: Attributes{"data.k": "2"}, want: "data.k"},
		"missing":                {planned: Attributes{"data.k": "v"}, want: "data.k"},
		"never read":             {planned: Attributes{"wait_for_service_account_token": "true", "binary_data.k": "v"}},
		"left to the server":     {unknown: []string{"id", "spec.0.ip"}},
		"the server's counters":  {unknown: []string{"metadata.0.generation", "metadata.0.resource_version"}, staysUnknown: true},
		"lost labels":            {unknown: []string{"metadata.0.generation", "metadata.0.labels"}, staysUnknown: true, want: "metadata.0.labels"},
		"a lost password":        {unknown: []string{"data"}, want: "data"},
		"a lost value in blocks": {unknown: []string{"spec.0.ip"}, staysUnknown: true, want: "spec.0.ip"},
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

func TestJobIsIdentifiedWithoutItsLabels(t *testing.T) {
	for _, tt := range []struct {
		unknown, ttl string
		want         bool
	}{{"labels", "", true}, {"labels", "60", false}, {"name", "", false}, {"namespace", "", false}} {
		job := Change{
			Type: "kubernetes_job_v1", After: Attributes{"spec.0.ttl_seconds_after_finished": tt.ttl},
			Unknown: []string{"metadata.0.uid", "metadata.0." + tt.unknown}, Configured: map[string]bool{"metadata": true},
		}
		if job.Identified() != tt.want {
			t.Errorf("%+v: got the opposite", tt)
		}
	}
}

func TestUnconfirmedNamesNoKeyOfASensitiveValue(t *testing.T) {
	create := Change{Type: "kubernetes_secret", After: Attributes{"data.k": "v"}, sensitive: []string{"data"}}
	if got := create.Unconfirmed(Change{}); got != "data" {
		t.Error(got)
	}
}
