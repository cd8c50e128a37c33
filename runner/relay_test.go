package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// notesBackend is a runtime whose applies note the type of their backend, and fail.
func notesBackend(version string) string {
	return `version) echo 'Terraform v` + version + `'; exit ;;
init) mkdir -p "$TF_DATA_DIR"; echo '{"backend": {"type":"kubernetes", "hash": 1}}' >"$TF_DATA_DIR/terraform.tfstate" ;;
apply|destroy) grep -o '"type":"[a-z]*' "$TF_DATA_DIR/terraform.tfstate" | cut -c 9- >>"$HOME/used"; exit 1 ;;`
}

func TestWhichRunGetsARelay(t *testing.T) {
	const fallsBack = "http kubernetes"
	byProvider := func(r *podRun) {
		r.options.Checkpoint = false
		r.write("src/.terraform.lock.hcl", "provider \"registry.example/hashicorp/aws\" {\n  version = \"1.0.0\"\n}\n")
	}
	for name, row := range map[string]struct {
		change        func(*podRun)
		version, want string
	}{
		"an apply in a pod":             {func(*podRun) {}, "1.15.5", fallsBack},
		"outside a pod":                 {func(r *podRun) { r.environ = r.environ[:1] }, "1.15.5", "kubernetes"},
		"a destroy":                     {func(r *podRun) { r.options.Op = naming.Destroy }, "1.15.5", "kubernetes"},
		"no provider needs checkpoints": {func(r *podRun) { r.options.Checkpoint = false }, "1.15.5", "kubernetes"},
		"checkpoints by provider":       {byProvider, "1.15.5", fallsBack},
		"by provider, in a script":      {func(r *podRun) { byProvider(r); r.process.PID = 7 }, "1.15.5", "kubernetes"},
		"asked for, in a script":        {func(r *podRun) { r.process.PID = 7 }, "1.15.5", fallsBack},
		"no checkpoints":                {func(r *podRun) { byProvider(r); r.options.NoCheckpoint = true }, "1.15.5", "kubernetes"},
		"checkpoints do not work":       {func(*podRun) {}, "1.5.7", "kubernetes"},
		"no Secret is seen":             {func(r *podRun) { delete(r.Objects, "secrets/tfstate-default-s") }, "1.15.5", "kubernetes"},
	} {
		r := newPlainRun(t)
		r.state("s", "", "")
		r.environ = []string{"PATH=" + os.Getenv("PATH"), "KUBERNETES_SERVICE_HOST=127.0.0.1"}
		r.options.Checkpoint = true
		row.change(r)
		r.scripted(result.ExitFailed, notesBackend(row.version))
		used, _ := os.ReadFile(filepath.Join(r.dir, "work", "used"))
		if got := strings.Join(strings.Fields(string(used)), " "); got != row.want {
			t.Errorf("%s: the backends were %q, want %q", name, got, row.want)
		}
	}
}
