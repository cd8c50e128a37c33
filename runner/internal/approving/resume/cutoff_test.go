package resume

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/kube"
)

// trackerIn returns that of a run in this working directory.
func trackerIn(t *testing.T, dir string, from input.Sources) *Tracker {
	tracker := open(t, filepath.Join(dir, "state"))
	from.Bin = []string{"false"}
	var err error
	tracker.Root, err = input.Read(t.Context(), from, workdir.At(dir), tracker.Steps.Console, tracker.Steps.Stop)
	must(t, err)
	_, err = tracker.Root.Runtime("", nil)
	must(t, err)
	return tracker
}

func TestRetryOfAReleasedRunner(t *testing.T) {
	dir := t.TempDir()
	must(t, exec.Command("tar", "-xzf", "../../../../e2e/compat/testdata/asked.tar.gz", "--no-same-owner", "-C", dir).Run())
	text, err := os.ReadFile(filepath.Join(dir, "objects.json"))
	must(t, err)
	var stored struct{ Secrets []kube.Secret }
	must(t, json.Unmarshal(text, &stored))
	i := slices.IndexFunc(stored.Secrets, func(s kube.Secret) bool { return s.Labels[approval.CutOffLabel] != "" })
	record, err := approval.Decode[approval.Ledger](stored.Secrets[i].Data[approval.DataKey])
	must(t, err)
	if update := record.CutOff["probe_file.page"]; !trackerIn(t, dir, input.Sources{}).IsRetryOf(update) {
		t.Errorf("a run of the same root is no retry of %+v", update)
	}
}
