package replay

import (
	"strings"
	"testing"
)

func TestPlanFlagsKeepOnlyInputs(t *testing.T) {
	args := "/runner run --op destroy --var a=1 --force-unlock id --guard-deletes -target=x.y --job-name=j --new secret --backend-config=in_cluster_config=true -- state rm -dry-run a.b"
	want := "--var a=1 -target=x.y --backend-config=config_path=/captf/access/kubeconfig"
	var r Replay
	if got := strings.Join(r.inputs(strings.Fields(args)), " "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := strings.Join(r.Omitted, " "), "--op --force-unlock --guard-deletes --job-name"; got != want {
		t.Errorf("omitted: %s, want %s", got, want)
	}
	if got, want := strings.Join(r.Missing, " "), "--new, which this version of captf does not know"; got != want {
		t.Errorf("missing: %s, want %s", got, want)
	}
}

func TestExpand(t *testing.T) {
	if got, want := expand("$(A) $$(A) $$$(A) $(B) $A $(", map[string]string{"A": "$$"}), "$$ $(A) $$$ $(B) $A $("; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEnvFile(t *testing.T) {
	r := Replay{files: map[string][]byte{}}
	r.addEnvFile(map[string]string{"CAPTF_FORCE_UNLOCK": "id", "CAPTF_NEW": "x", "CAPTF_VAR_FILE": "f", "JSON": "{\n}\n", "PEM": "a\nHOME"})
	if got, want := string(r.files[envFile]), "CAPTF_VAR_FILE=f\nJSON={}\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if len(r.Missing) != 2 || !strings.Contains(r.Missing[0], "CAPTF_NEW") || !strings.Contains(r.Missing[1], "PEM") {
		t.Errorf("missing: %q, want CAPTF_NEW and PEM", r.Missing)
	}
	if got, want := strings.Join(r.Omitted, " "), "CAPTF_FORCE_UNLOCK"; got != want {
		t.Errorf("omitted: %s, want %s", got, want)
	}
}
