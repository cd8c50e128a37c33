//go:build integration

package input

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const (
	// keepsItsPath is replaced if path.module changes.
	keepsItsPath = `resource "terraform_data" "a" { triggers_replace = path.module }` + "\n"
	// needsARelativePath fails with an absolute path.module.
	needsARelativePath = `output "text" { value = file("./${path.module}/main.tf") }` + "\n"
)

// callDownloaded makes the fixture's root module call a module from git. It returns the module's repository, and the
// flags that run the root module with --root.
func callDownloaded(t *testing.T, f *harness.Fixture, module string) (repository string, asRoot []string) {
	repos := gittest.New(t)
	repos.Commit("lib", map[string]string{"main.tf": module, "sub/main.tf": keepsItsPath})
	repository = repos.Git("lib", "rev-parse", "--show-toplevel")
	f.Write(t, "main.tf", "variable \"files\" {}\nmodule \"m\" { source = \"git::file://"+repository+"\" }\n")
	return repository, []string{"--root", f.Config, "--config", t.TempDir(), "--module", naming.ModulePath}
}

// bare runs the runtime without the runner in the fixture's root module. The command has to succeed.
func bare(t *testing.T, f *harness.Fixture, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), f.Runtime.Path, args...)
	cmd.Dir, cmd.Env = f.Config, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + f.Files, "CHECKPOINT_DISABLE=1"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

func wantNoChangesInDebug(t *testing.T, f *harness.Fixture, flags []string) {
	t.Helper()
	if o := f.Debug(t, 0, flags...); !strings.Contains(o.Stdout, "No changes") {
		t.Errorf("the plan on the copy has changes\n%s", o)
	}
}

func TestRootWithADownloadedModuleMovesInAndLeaves(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewOpaque)
		_, asRoot := callDownloaded(t, f, keepsItsPath+needsARelativePath+`module "sub" { source = "./sub" }`)
		state := "-state=" + f.Dir + "/kept.tfstate"
		bare(t, f, "init")
		bare(t, f, "apply", "-auto-approve", state)

		// Init escapes the & in its list of modules, and resolves the link for the module sub.
		work := filepath.Join(f.Dir, "R&D")
		if err := os.Symlink(t.TempDir(), work); err != nil {
			t.Fatal(err)
		}
		f.Stub(t, `[ "$1" = version ] || echo "a line of a script"; exec "$REAL" "$@"`)
		f.Write(t, "more.tf", `resource "terraform_data" "more" {}`)
		harness.WantChanges(t, f.Must(t, 0, "apply", append(asRoot, "--workdir", work)...), result.Changes{Add: 1})
		bare(t, f, "plan", "-detailed-exitcode", state)
	})
}

func TestNewLocalStateAndItsDebugCopyHaveTheBarePath(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.AnyRuntime(t), harness.NewLocal)
	_, asRoot := callDownloaded(t, f, keepsItsPath+needsARelativePath)
	f.Must(t, 0, "apply")
	harness.WantGone(t, f.Config+"/.terraform")
	harness.Overwrite(t, f.Dir+"/kept.tfstate", string(f.Backend.State(t)))
	bare(t, f, "init")
	bare(t, f, "plan", "-detailed-exitcode", "-state="+f.Dir+"/kept.tfstate")

	f.Backend = harness.NewOpaque(t, f)
	wantNoChangesInDebug(t, f, asRoot)
	harness.WantGone(t, filepath.Join(f.Dir, "work/root", f.Config, ".terraform"))
}

// The absolute path of --config is the one that earlier releases gave every root module.
func TestEncryptedStateKeepsTheAbsolutePath(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.Default(t, "tofu").Runtime, harness.NewOpaque)
	f.Env = append(f.Env, "CAPTF_PASS_ENV=TF_ENCRYPTION", `TF_ENCRYPTION=
key_provider "pbkdf2" "k" {
  passphrase    = "correct horse battery staple"
  iterations    = 200000
  hash_function = "sha256"
}
method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
state { method = method.aes_gcm.m }`)
	_, asRoot := callDownloaded(t, f, keepsItsPath)
	if steps := f.Must(t, 0, "apply").Steps(); steps != "init apply" {
		t.Errorf("the steps with --config are %s", steps)
	}
	harness.WantChanges(t, f.Must(t, 0, "apply", asRoot...), result.Changes{})
	wantNoChangesInDebug(t, f, asRoot)
}

func TestRefreshFromACheckoutReplacesNothing(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewOpaque)
		_, asRoot := callDownloaded(t, f, keepsItsPath+`output "path" { value = path.module }`)
		f.Write(t, "outputs.tf", `output "path" { value = module.m.path }`)
		f.Must(t, 0, "apply") // --config gives the absolute path
		state := f.Dir + "/kept.tfstate"
		bare(t, f, "init")
		bare(t, f, "apply", "-refresh-only", "-auto-approve", "-state="+state)
		if text, err := os.ReadFile(state); !strings.Contains(string(text), `".terraform/modules/m"`) {
			t.Fatalf("the refresh has not written the bare path: %v\n%s", err, text)
		}
		f.Stub(t, `[ "$1" = version ] || echo "a line of a script"; exec "$REAL" "$@"`)
		harness.WantChanges(t, f.Must(t, 0, "apply", asRoot...), result.Changes{OutputChanges: 1})
	})
}

func TestKilledApplyOfADownloadedModuleEndsLikeAnUndisturbedOne(t *testing.T) {
	t.Parallel()
	f, k := harness.ClusterFixture(t, tools.AnyRuntime(t))
	repository, asRoot := callDownloaded(t, f, needsARelativePath+`
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "first" {
  path    = "`+f.Files+`/first"
  content = path.module
}
resource "probe_file" "second" {
  path    = "`+f.Files+`/second"
  content = probe_file.first.content
}`)
	f.Env = append(f.Env, harness.NoCheckpoints)
	reached, open := f.Hold(t, "before-create-second")
	l := f.Start(t, "apply", asRoot...)
	reached(l)
	l.Await(t, "the journal has the create", func() bool { return harness.RestsAt(k.Journal(t), "module.m.probe_file.second") })
	l.KillPod(t)
	open()

	// The retry has the same working directory, so its init needs no download.
	if err := os.RemoveAll(repository); err != nil {
		t.Fatal(err)
	}
	asked := f.Must(t, result.ExitPerson, "apply", append(asRoot, "--force-unlock", k.Holder(t))...)
	harness.RecoverAsTold(t, asked.Stderr, "--kubeconfig", k.Kubeconfig, "--dismiss", "module.m.probe_file.second")
	harness.WantChanges(t, f.Must(t, 0, "apply", asRoot...), result.Changes{Add: 1})
	harness.WantFile(t, f.Files+"/first", ".terraform/modules/m")
	harness.WantFile(t, f.Files+"/second", ".terraform/modules/m")
}

func TestUpgradeFromTheAbsolutePath(t *testing.T) {
	t.Parallel()
	released := tools.BuildRelease(t, "97e0cc16", "./cmd/captf-runner")
	// setUp returns how the release and today's runner run an operation on one stack. The operation has to succeed.
	type runner func(op string, flags ...string) harness.Outcome
	setUp := func(t *testing.T, runtime tools.Runtime, module string) (f *harness.Fixture, older, today runner) {
		f = harness.New(t, runtime, harness.NewOpaque)
		_, asRoot := callDownloaded(t, f, module)
		with := func(binary string) runner {
			return func(op string, flags ...string) harness.Outcome {
				t.Helper()
				f.Binary = binary
				return f.Must(t, 0, op, slices.Concat(asRoot, flags)...)
			}
		}
		return f, with(released), with(f.Binary)
	}
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Run("the state has the path", func(t *testing.T) {
			_, older, today := setUp(t, runtime, keepsItsPath+`module "sub" { source = "./sub" }`)
			older("apply")
			harness.WantChanges(t, today("apply"), result.Changes{})
			harness.WantChanges(t, older("apply"), result.Changes{})
		})
		t.Run("the state has only a hash", func(t *testing.T) {
			f, older, today := setUp(t, runtime, strings.Replace(keepsItsPath, "path.module", "md5(path.module)", 1))
			older("apply")
			if o := today("plan", "--plan-key-file", f.PlanKey(t)); o.Result.Plan.Replace != 1 {
				t.Errorf("docs/upgrading.md warns of a replacement that is not planned\n%s", o)
			}
			// The older runner cannot use today's list of installed modules, and no Job inherits one.
			if err := os.RemoveAll(f.Dir + "/work/.terraform"); err != nil {
				t.Fatal(err)
			}
			f.Write(t, "path.tf", `output "module_path" { value = "`+f.Dir+`/work/.terraform/modules" }`)
			harness.WantChanges(t, older("apply"), result.Changes{})
			harness.WantChanges(t, today("apply"), result.Changes{})
		})
		t.Run("an approval waits", func(t *testing.T) {
			f, older, today := setUp(t, runtime, `resource "terraform_data" "a" {
  input = file("${path.module}/main.tf")
  provisioner "local-exec" { command = "test -f ${path.module}/main.tf" }
}`)
			key := "--plan-key-file=" + f.PlanKey(t)
			hash := older("plan", key).Result.Plan.Hash
			harness.WantChanges(t, today("apply", key, "--expect-plan", hash), result.Changes{Add: 1})
		})
	})
}
