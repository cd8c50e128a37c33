//go:build matrix

package differential

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/s3test"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// countingRoot adds a line to a file for each create. Another workspace would replace its resource.
const countingRoot = `
variable "files" {}
resource "terraform_data" "a" {
  triggers_replace = terraform.workspace
  provisioner "local-exec" { command = "echo made >> ${var.files}/creates" }
}`

// move is a Job that has run the bare runtime, and now gets the runner with the same root and environment.
type move struct {
	*harness.Fixture
	t    *testing.T
	kind string
	// access and place are the backend's settings, in HCL. place is what tells the state from its neighbours.
	access, place map[string]string
	initFlags     []string // the runner gets them too
	hidesInit     bool     // the runner gets the root without .terraform
}

var backends = map[string]func(*move){
	"kubernetes": func(m *move) {
		server := kubetest.Shared(m.t)
		states := server.Namespace(m.t)
		m.access = map[string]string{"config_path": quoted(server.Kubeconfig(m.t, states, server.RunnerRules()))}
		m.place = map[string]string{"secret_suffix": `"app"`, "namespace": quoted(states)}
		m.Env = append(m.Env, "KUBE_NAMESPACE="+server.Namespace(m.t)) // the runner takes it for that of its pod
	},
	"s3": func(m *move) {
		buckets := m.t.TempDir()
		check(m.t, os.Mkdir(filepath.Join(buckets, "states"), 0o700))
		m.access = map[string]string{
			"region": `"us-east-1"`, "endpoints": fmt.Sprintf("{ s3 = %q }", s3test.Start(m.t, buckets)), "use_path_style": "true", "skip_s3_checksum": "true",
			"skip_credentials_validation": "true", "skip_metadata_api_check": "true", "skip_region_validation": "true", "skip_requesting_account_id": "true",
			"access_key": quoted(s3test.AccessKey), "secret_key": quoted(s3test.SecretKey),
		}
		m.place = map[string]string{"bucket": `"states"`, "key": `"app"`}
		m.Env = append(m.Env, "AWS_EC2_METADATA_DISABLED=true")
	},
	"local": func(m *move) {
		states := m.t.TempDir()
		m.place = map[string]string{"path": quoted(filepath.Join(states, "app.tfstate")), "workspace_dir": quoted(states)}
	},
}

// way is one to name a state. refusal is a text of the runner's error, or empty if the runner has to find the state.
type way struct {
	name    func(*move)
	refusal string
}

var ways = map[string]way{
	"flag": {func(m *move) {
		m.declare(m.access)
		m.initFlags = m.placeFlags()
	}, ""},
	"file": {func(m *move) {
		m.declare()
		file := filepath.Join(m.Dir, "mounted")
		harness.Overwrite(m.t, file, "# the state\r\n"+settingsText(m.access, m.place))
		m.initFlags = []string{"-backend-config=" + file}
	}, ""},
	"block": {func(m *move) { m.declare(m.access, m.place) }, ""},
	"TF_CLI_ARGS_init": {func(m *move) {
		m.declare(m.access, m.place, m.neighbour())
		m.Env = append(m.Env, "TF_CLI_ARGS_init="+strings.Join(m.placeFlags(), " "))
		m.hidesInit = true // or it would be refused as an earlier init
	}, "TF_CLI_ARGS_init has -backend-config"},
	"earlier init": {func(m *move) {
		m.declare(m.access, m.place, m.neighbour())
		m.bare(append([]string{"init", "-input=false"}, m.placeFlags()...)...)
	}, "was initialised with another"},
	"TF_WORKSPACE": {func(m *move) {
		m.declare(m.access, m.place)
		m.createWorkspace()
		check(m.t, os.RemoveAll(filepath.Join(m.Config, ".terraform")))
		m.Env = append(m.Env, "TF_WORKSPACE=prod")
	}, `TF_WORKSPACE selects the workspace "prod"`},
	"selection": {func(m *move) {
		m.declare(m.access, m.place)
		m.createWorkspace()
	}, `.terraform/environment selects the workspace "prod"`},
}

// sample is what runs with -short.
var sample = []string{"tofu/kubernetes/block", "terraform/kubernetes/selection", "terraform/s3/file", "tofu/local/TF_WORKSPACE"}

// The bare runtime applies first. The runner then finds that state and changes nothing, or refuses.
func TestRunnerFindsTheStateOfTheBareRuntime(t *testing.T) {
	for _, runtime := range tools.Runtimes(t) {
		for kind := range backends {
			for name, way := range ways {
				row := runtime.Name + "/" + kind + "/" + name
				if testing.Short() && !slices.Contains(sample, row) {
					continue
				}
				t.Run(row, func(t *testing.T) {
					m := newMove(t, runtime, kind)
					way.name(m)
					m.bareApply()
					if way.refusal == "" {
						m.finds()
						return
					}
					m.refuses("apply", way.refusal)
					m.refuses("destroy", way.refusal)
					if strings.Contains(way.refusal, "workspace") && kind != "kubernetes" {
						m.finds("--workspace=prod")
					}
				})
			}
		}
	}
}

// The runtimes differ in what they take for a template.
func TestFileOfSettingsMeansWhatItDoesToTheRuntime(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		m := newMove(t, runtime, "kubernetes")
		m.declare(m.access, m.place, map[string]string{"config_context": `"missing"`})
		file := filepath.Join(m.Dir, "mounted")
		odd := filepath.Join(m.Dir, "a%{b${c")
		check(t, os.Symlink(strings.Trim(m.access["config_path"], `"`), odd))
		harness.Overwrite(t, file, "config_context = null\nlabels = null\nconfig_path = "+address.Quote(odd))
		m.initFlags = []string{"-backend-config=" + file}
		m.bareApply()
		m.finds()
	})
}

// init selects the only workspace, which is production's.
func TestMissingWorkspaceIsNotReplacedByDefault(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		m := newMove(t, runtime, "s3")
		m.declare(m.access, m.place)
		m.bareApply()
		m.refuses("apply", "workspace new staging", "--workspace=staging")
		if !testing.Short() { // with several workspaces, init fails
			m.bare("workspace", "new", "prod")
			m.bare("workspace", "select", "default")
			m.refuses("apply", "workspace new staging", "--workspace=staging")
		}
	})
}

// By default, the local backend keeps its workspaces in the root. The runner's copy of the root lacks them.
func TestWorkspaceInsideTheRootIsNotLeft(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		m := newMove(t, runtime, "local")
		delete(m.place, "workspace_dir")
		m.declare(m.place)
		m.createWorkspace()
		m.bareApply()
		m.refuses("apply", `selects the workspace "prod"`)
		m.refuses("apply", "needs an absolute workspace_dir", "--workspace=prod")
	})
}

func TestWorkspaceWithoutAStateIsStripped(t *testing.T) {
	for kind := range backends {
		t.Run(kind, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				m := newMove(t, runtime, kind)
				m.declare(m.access, m.place)
				m.bareApply()
				m.Env = append(m.Env, "TF_WORKSPACE=prod")
				harness.WantChanges(t, m.run(result.ExitDone, "apply"), result.Changes{})
			})
		})
	}
}

func newMove(t *testing.T, runtime tools.Runtime, kind string) *move {
	m := &move{Fixture: harness.New(t, runtime, nil), t: t, kind: kind}
	m.Write(t, "main.tf", countingRoot)
	m.Env = append(m.Env, "HOME="+m.Dir, "CHECKPOINT_DISABLE=1")
	backends[kind](m)
	return m
}

func quoted(text string) string { return fmt.Sprintf("%q", text) }

// settingsText returns the settings in HCL. A later group overrides an earlier one.
func settingsText(groups ...map[string]string) string {
	all := map[string]string{}
	for _, group := range groups {
		maps.Copy(all, group)
	}
	var lines []string
	for key, value := range all {
		lines = append(lines, key+" = "+value)
	}
	return strings.Join(lines, "\n")
}

func (m *move) declare(settings ...map[string]string) {
	m.Write(m.t, "backend.tf", fmt.Sprintf("terraform {\nbackend %q {\n%s\n}\n}\n", m.kind, settingsText(settings...)))
}

// neighbour returns a setting that names another state in the same place.
func (m *move) neighbour() map[string]string {
	return map[string]map[string]string{
		"kubernetes": {"secret_suffix": `"other"`}, "s3": {"key": `"other"`}, "local": {"path": quoted(filepath.Join(m.Dir, "other.tfstate"))},
	}[m.kind]
}

func (m *move) placeFlags() (flags []string) {
	for key, value := range m.place {
		flags = append(flags, "-backend-config="+key+"="+strings.Trim(value, `"`))
	}
	return flags
}

func (m *move) bare(args ...string) {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), m.Runtime.Path, args...)
	cmd.Dir = m.Config
	cmd.Env = m.Env
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

func (m *move) createWorkspace() {
	m.bare("init", "-input=false")
	m.bare("workspace", "new", "prod")
}

func (m *move) bareApply() {
	if !harness.Exists(filepath.Join(m.Config, ".terraform")) {
		m.bare(append([]string{"init", "-input=false"}, m.initFlags...)...)
	}
	m.bare("apply", "-input=false", "-auto-approve")
}

// run runs the runner, which must create nothing.
func (m *move) run(code int, op string, flags ...string) harness.Outcome {
	m.t.Helper()
	if m.hidesInit {
		data, aside := filepath.Join(m.Config, ".terraform"), filepath.Join(m.Dir, "aside")
		check(m.t, os.Rename(data, aside))
		defer func() { check(m.t, os.Rename(aside, data)) }()
	}
	mounted := []string{"--root", m.Config, "--module", "/captf/module", "--config", m.t.TempDir()}
	o := m.Must(m.t, code, op, slices.Concat(mounted, m.initFlags, flags)...)
	harness.WantFile(m.t, filepath.Join(m.Files, "creates"), "made\n")
	if strings.Contains(o.String(), s3test.SecretKey) {
		m.t.Errorf("a credential is printed\n%s", o)
	}
	return o
}

func (m *move) finds(flags ...string) {
	m.t.Helper()
	harness.WantChanges(m.t, m.run(result.ExitDone, "apply", flags...), result.Changes{})
	m.bare("plan", "-input=false", "-detailed-exitcode")
}

func (m *move) refuses(op, says string, flags ...string) {
	m.t.Helper()
	if o := m.run(result.ExitUsage, op, flags...); !strings.Contains(o.Stderr, says) {
		m.t.Errorf("the error lacks %q\n%s", says, o)
	}
	m.bare("plan", "-input=false", "-detailed-exitcode")
}
