//go:build integration

package operations

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestOutputsFile(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewOpaque)
		for _, op := range []string{"apply", "drift"} {
			o := f.Must(t, 0, op, "--outputs-file", "outputs.json")
			var outputs map[string]struct {
				Value     string
				Sensitive bool
			}
			text, err := os.ReadFile(filepath.Join(f.Dir, "outputs.json"))
			if err == nil {
				err = json.Unmarshal(text, &outputs)
			}
			password := outputs["password"]
			if err != nil || outputs["content"].Value != "one" || !password.Sensitive || password.Value == "" || strings.Contains(o.String(), password.Value) {
				t.Errorf("after %s, the file has %s, error %v\n%s", op, text, err, o)
			}
		}
	})
}

func TestOutputsFileAfterDrift(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewOpaque)
		f.Must(t, 0, "apply")
		harness.Overwrite(t, filepath.Join(f.Files, "first"), "live")
		for _, row := range [][2]string{{"drift", `"one"`}, {"refresh", `"live"`}} {
			o := f.Must(t, 0, row[0], "--outputs-file", "outputs.json")
			if text, err := os.ReadFile(filepath.Join(f.Dir, "outputs.json")); err != nil || !strings.Contains(string(text), row[1]) {
				t.Errorf("after %s, the file has %s, error %v\n%s", row[0], text, err, o)
			}
		}
	})
}
