//go:build matrix

package review

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// habits fails unless the runtime refuses each change, and reads the copy.
const habits = `
tofu plan -no-color -out=saved
for habit in 'apply -auto-approve -lock=false' '-chdir=. apply saved' 'destroy -auto-approve' test refresh 'import probe_file.other id' \
	'taint probe_file.first' 'state rm probe_file.first' 'state mv probe_file.first probe_file.other' 'workspace new other'; do
	if said=$(terraform $habit 2>&1); then echo "it has run: $habit"; exit 1; fi
	case $said in *"not defined"* | *Usage:*) ;; *) echo "$habit: $said"; exit 1 ;; esac
done
tofu init
echo '"read ${probe_file.first.content}"' | tofu console
rm ./~captf_copy_override.tf.json
! tofu init -migrate-state -force-copy`

func TestDebugRefusesChangesOnEveryVersion(t *testing.T) {
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, release.Runtime, harness.NewHTTP)
			f.Must(t, 0, "apply")
			before := f.Backend.State(t)
			f.Backend.Hold(t, harness.OtherID, harness.Other)
			f.Write(t, "other.tf", `resource "probe_file" "other" { path = "${var.files}/other" }`)
			o := f.Debug(t, 0, "--var=content=two", "--target=probe_file.first", "sh", "-ec", habits)
			if !strings.Contains(o.Stdout, "0 to add, 1 to change") || !strings.Contains(o.Stdout, "read one") {
				t.Errorf("the shell lacks the state or the flags:\n%s", o)
			}
			content, err := os.ReadFile(filepath.Join(f.Files, "first"))
			if string(content) != "one" || !bytes.Equal(before, f.Backend.State(t)) || f.Backend.Holder(t) != harness.OtherID {
				t.Errorf("the object, the state or the lock has changed: %v\n%s", err, o)
			}
		})
	}
}
