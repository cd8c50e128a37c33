package plan

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/test/tools"
)

// TestReleasedHash guards against an upgrade that voids every approval. The fixture has a plan, and the hash that
// d457942 has given it with this key.
func TestReleasedHash(t *testing.T) {
	const key = "0123456789abcdef0123456789abcdef"
	read := func(name string) []byte {
		text, err := os.ReadFile(filepath.Join(tools.Root(t), "e2e/compat/testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	var p tfjson.Plan
	p.UseJSONNumber(true)
	if err := json.Unmarshal(read("plan.json"), &p); err != nil {
		t.Fatal(err)
	}
	var released struct{ Plan string }
	if err := json.Unmarshal(read("hashes.json"), &released); err != nil {
		t.Fatal(err)
	}
	if got, err := Hash(&p, []byte(key)); err != nil || got != released.Plan {
		t.Errorf("hash = %s, %v, want %s", got, err, released.Plan)
	}
}
