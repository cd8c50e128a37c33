//go:build integration

package envelope

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

func TestEncryptedAsOpenTofuSays(t *testing.T) {
	for _, fields := range []string{
		`"encrypted_data":"AA==","encryption_version":"v0"`, `"encrypted_data":"AA=="`, `"encryption_version":"v0"`,
		`"encryption_version":""`, `"encryption_version":null`, `"ENCRYPTION_version":"v9"`,
	} {
		state := []byte(`{"serial":1,"lineage":"l",` + fields + `}`)
		pull := exec.CommandContext(t.Context(), tools.Bin(t, "tofu"), "state", "pull", "-no-color")
		pull.Dir, pull.Env = t.TempDir(), []string{"HOME=" + t.TempDir()}
		if err := os.WriteFile(filepath.Join(pull.Dir, "terraform.tfstate"), state, 0o600); err != nil {
			t.Fatal(err)
		}
		said, _ := pull.CombinedOutput() // it can read none of them, and says why
		if e, err := Parse(state); err != nil || e.Encrypted() != strings.Contains(string(said), "state file is encrypted") {
			t.Errorf("%s: encrypted is %v, %v, but OpenTofu says: %s", state, e.Encrypted(), err, said)
		}
	}
}
