package helmvalues

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"
)

// The layout is that of version 2 of the provider. Package e2e/cloud has the real version 3.
const diff = `  # helm_release.a will be updated in-place
  ~ resource "helm_release" "a" {
      ~ description = "prod"
      ~ metadata    = [
          - {
              - values = jsonencode(
                    {
                      - dsn  = "old-secret"
                      - env  = "prod"
                      - tier = "gold"
                      - zone = "shared-zone"
                    }
                )
            },
        ] -> (known after apply)
    }

  # a.b will be created
  + resource "a" "b" {
      + metadata = "prod shared-zone-1"
    }
`

func TestOnlyWhatMayBeSecretIsHidden(t *testing.T) {
	const repeated = `"metadata": [{"values": "{\"dsn\": \"old-secret\", \"env\": \"prod\", \"tier\": \"gold\", \"zone\": \"shared-zone\"}"}]`
	hidden := strings.NewReplacer(`"old-secret"`, `"(sensitive)"`, `env  = "prod"`, `env  = "(sensitive)"`, `"shared-zone"`, `"(sensitive)"`).Replace(diff)
	for name, row := range map[string]struct {
		change, want string
		rare         []string
	}{
		"imported": {`"before": {` + repeated + `}, "after": {"values": ["tier: gold", "dsn: new-secret"]}, "after_sensitive": {"values": [false, true]}`,
			hidden, []string{"new-secret", "old-secret"}},
		"newly marked": {`"before": {"values": ["tier: gold", "dsn: old-secret"], ` + repeated + `}, "after": {}, "after_sensitive": {"values": [false, true]}`,
			hidden, []string{"old-secret"}},
		"no secret": {`"before": {"values": ["dsn: old-secret"], ` + repeated + `}, "before_sensitive": {"values": [false]}`, diff, nil},
	} {
		var p tfjson.Plan
		if err := json.Unmarshal([]byte(`{"format_version": "1.2", "resource_changes": [{"type": "helm_release", "change": {`+row.change+`}},
			{"type": "a", "change": {"after": {"metadata": "prod shared-zone-1"}}}]}`), &p); err != nil {
			t.Fatal(err)
		}
		found := In(&p, func(string) []string { return nil })
		if got := found.Hide(diff); got != row.want || !slices.Equal(found.Rare, row.rare) {
			t.Errorf("%s: %q are hidden everywhere, and the diff is\n%s", name, found.Rare, got)
		}
	}
}
