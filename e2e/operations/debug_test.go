//go:build integration

package operations

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/state"
)

func wantDebug(t *testing.T, f *harness.Fixture, code int, text string, args ...string) {
	t.Helper()
	if o := f.Debug(t, code, args...); !strings.Contains(o.Stdout+o.Stderr, text) || strings.Contains(o.Stdout+o.Stderr, "hunter2") {
		t.Errorf("want %q and no secret:\n%s", text, o)
	}
}

func TestDebugOnlyReadsTheCluster(t *testing.T) {
	t.Parallel()
	f, k, faults := harness.FaultyCluster(t, tools.AnyRuntime(t))
	f.Must(t, 0, "apply")
	k.Hold(t, harness.StaleID, harness.Other)
	_, backups := k.Library()
	backup, _, err := backups.Take(t.Context(), gather(t, k))
	if err != nil {
		t.Fatal(err)
	}
	faults.Harms(func(r *http.Request) (unharmed harness.Fate) {
		if r.Method != http.MethodGet {
			t.Errorf("%s %s", r.Method, r.URL)
		}
		return unharmed
	})
	planJSON, log := filepath.Join(f.Dir, "plan.json"), filepath.Join(f.Dir, "debug.log")
	wantDebug(t, f, 0, "2 to destroy", "--op=destroy", "--plan-json", planJSON, "--debug-log", log, "--force-unlock", harness.StaleID, "--unlock-stale",
		"--job-name=job", "--job-uid", harness.JobUID, "--keep-log", "--event-object=batch/v1/Job/"+k.Object.Namespace+"/job/"+harness.JobUID)
	for _, file := range []string{planJSON, log} {
		if text, err := os.ReadFile(file); !strings.Contains(string(text), "probe_file.first") {
			t.Errorf("%s is not about the plan: %v", file, err)
		}
	}

	secrets, damaged := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace), k.Secret(t)
	damaged.Data[state.DataKey] = statetest.Gzip([]byte("no state"))
	if _, err := secrets.Update(t.Context(), damaged, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if o := f.Debug(t, 4); !strings.Contains(o.Stderr, damaged.Name) || !strings.Contains(o.Stderr, "restore a backup") {
		t.Errorf("want the Secret and the way out:\n%s", o)
	}
	if err := secrets.Delete(t.Context(), damaged.Name, metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	wantDebug(t, f, 4, backup.Name)
	if err := backups.Remove(t.Context(), backup); err != nil {
		t.Fatal(err)
	}
	wantDebug(t, f, 0, "there is no state", "true")
	f.Write(t, "huge.tf", "terraform {\n backend \"pg\" {}\n}\n#"+strings.Repeat(".", 1<<20))
	wantDebug(t, f, 2, "huge.tf cannot be read", "--own-backend", "true")
}

func TestDebugLosesNoEdit(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.AnyRuntime(t), harness.NewOpaque)
	top := filetest.Tree(t, map[string]string{"env/main.tf": "variable \"v\" {}\nmodule \"m\" { source = \"../m\" }", "env/my.tfvars": "v = 1", "m/main.tf": ""})
	shell := func(code int, text, script string, flags ...string) {
		t.Helper()
		wantDebug(t, f, code, text, append(flags, "--module=/captf/module", "--config=/captf/config", "--root="+top+"/env", "sh", "-ec", script)...)
	}
	shell(-1, "there is no state", `echo "# first edit" >>main.tf; echo "v = 1234" >my.tfvars; kill -9 $PPID`, "--var=v=stale")
	shell(0, "first edit", "cat main.tf; grep 1234 *.auto.tfvars; ! grep -r stale .", "--var-file="+top+"/env/my.tfvars")
	filetest.Put(t, top+"/m/main.tf", "# second edit")
	shell(0, "copied anew", `grep second ../m/main.tf; grep first ~/earlier-*/root`+top+"/env/main.tf")
	filetest.Put(t, top+"/env/new.tf", "# third edit")
	shell(7, "third edit", "cat new.tf; exit 7")
}

// CAPTF's root calls the image's module so.
func TestDebugEditsAModuleAboveTheWorkingDirectory(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.AnyRuntime(t), harness.NewOpaque)
	module := filepath.Join(f.Dir, "module")
	filetest.Put(t, module+"/main.tf", `resource "terraform_data" "a" { input = [path.module, path.cwd, "original"] }`)
	f.Write(t, "main.tf", "variable \"files\" {}\nmodule \"role\" { source = \"../../module\" }")
	f.Must(t, 0, "apply", "--module", module)
	wantDebug(t, f, 0, "No changes", "--module", module)
	wantDebug(t, f, 0, "", "--module", module, "sed", "-i", "s/original/edited/", filepath.Join(f.Dir, "work/.called-role", module, "main.tf"))
	wantDebug(t, f, 0, `"edited"`, "--module", module)
}

func TestDebugCopiesAnEncryptedWorkspace(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.Default(t, "tofu").Runtime, nil)
	workspaces := filepath.Join(f.Dir, "workspaces")
	if err := os.MkdirAll(filepath.Join(workspaces, "prod"), 0o700); err != nil {
		t.Fatal(err)
	}
	f.Env = append(f.Env, "CAPTF_BACKEND=local", "CAPTF_BACKEND_CONFIG=workspace_dir="+workspaces, "CAPTF_WORKSPACE=prod", "CAPTF_PASS_ENV=TF_ENCRYPTION", `TF_ENCRYPTION=
key_provider "pbkdf2" "k" { passphrase = "correct horse battery staple" }
method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
state {
  method   = method.aes_gcm.m
  enforced = true
}`)
	f.Must(t, 0, "apply")
	wantDebug(t, f, 0, "prod one", "sh", "-ec", `grep -rq encrypted_data ~/.captf-sandbox; echo '"${terraform.workspace} ${probe_file.first.content}"' | tofu console`)
	wantDebug(t, f, 2, "leave out --local", "--local")
	f.Write(t, "main.tf", `variable "files" {}`) // now only the state needs the provider
	wantDebug(t, f, 0, "2 to destroy")
	if err := os.RemoveAll(workspaces); err != nil {
		t.Fatal(err)
	}
	wantDebug(t, f, 2, "does not exist")
}

func TestPreventDestroyNamesTheArgument(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewOpaque)
		f.Write(t, "main.tf", `variable "files" {}
variable "v" { default = "first" }
resource "terraform_data" "db" {
  triggers_replace = var.v
  lifecycle { prevent_destroy = true }
}`)
		f.Must(t, 0, "apply")
		const why = "terraform_data.db: these arguments force a replacement: triggers_replace"
		if o := f.Must(t, 1, "plan", "--var=v=hunter2"); !strings.Contains(o.Result.Error.Tail, why) || strings.Contains(o.String(), "hunter2") {
			t.Errorf("want the argument, and no diff\n%s", o)
		}
		wantDebug(t, f, 1, why, "--var=v=hunter2")
	})
}
