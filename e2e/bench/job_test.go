//go:build integration

package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// job is a first apply, to a new state.
type job struct {
	dir      string // contains the root, in config
	runtime  string
	settings []string // of the backend
	env      []string
	mirror   string
	inPod    bool // the runner works as in the Job of a launcher, or with --stack
}

// jobModules are the modules to apply: "bare" is the least that a runtime can do, "provider" the
// least that a useful module does.
var jobModules = map[string]string{
	"bare": `
resource "terraform_data" "it" {
  count = 20
  input = "${var.dir} ${count.index}"
}
`,
	"large":      `resource "terraform_data" "it" { count = 2000 }`,
	"aws":        awsModule,
	"aws-unused": "terraform {\n  required_providers {\n    aws = {}\n  }\n}\n",
	"aws-quick":  quickModule,
	"cloud":      mototest.Stack,
	"200":        `resource "terraform_data" "it" { count = 200 }`,
	"ballast": `
resource "terraform_data" "ballast" { triggers_replace = filebase64("${var.dir}/ballast") }
resource "terraform_data" "it" {
  count      = 20
  depends_on = [terraform_data.ballast]
}
`,
	"provider": `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "it" {
  count   = 20
  path    = "${var.dir}/${count.index}"
  content = "hello"
}
`,
}

// newJob prepares a directory for the job. The environment configures the runtime as the runner
// would: with a provider mirror, and without the check for updates.
func newJob(b *testing.B, runtime, module, backend string, settings []string) job {
	b.Helper()
	j := job{dir: b.TempDir(), runtime: runtime, settings: settings, mirror: tools.ReleasedMirror(b)}
	if strings.HasPrefix(module, "aws") || module == "cloud" {
		j.mirror = tools.Released(b, "aws")
	}
	if module == "kubernetes" { // the caller adds its resources
		j.mirror = tools.Released(b, "providers")
	}
	j.env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + j.dir, "TF_CLI_CONFIG_FILE=" + filepath.Join(j.dir, "cli.tfrc"),
		"TF_IN_AUTOMATION=1", "CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true", "GOMEMLIMIT=" + os.Getenv("GOMEMLIMIT"),
	}
	for _, dir := range []string{"config", "made"} {
		if err := os.Mkdir(filepath.Join(j.dir, dir), 0o700); err != nil {
			b.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"config/main.tf":               fmt.Sprintf("terraform {\n  backend %q {}\n}\nvariable \"dir\" {}\n%s", backend, jobModules[module]),
		"config/terraform.tfvars.json": fmt.Sprintf(`{"dir": %q}`, filepath.Join(j.dir, "made")),
		"cli.tfrc": fmt.Sprintf("disable_checkpoint = true\nprovider_installation {\n  filesystem_mirror {\n    path = %q\n    include = [\"*/*/*\"]\n  }\n}\n",
			j.mirror),
	} {
		if err := os.WriteFile(filepath.Join(j.dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	return j
}

// asInAPod returns the job for a runner in a pod.
func (j job) asInAPod() job {
	j.inPod = true
	return j
}

// runner returns the command that does the job through the runner.
func (j job) runner(b *testing.B, flags ...string) *exec.Cmd {
	b.Helper()
	args := []string{"run", "--op", "apply", "--bin", j.runtime, "--module", "config", "--config", "config",
		"--workdir", "work", "--result", "result.json", "--providers", j.mirror}
	for _, setting := range j.settings {
		args = append(args, "--backend-config", setting)
	}
	cmd := exec.Command(tools.Build(b, "./cmd/captf-runner"), append(args, flags...)...)
	cmd.Dir, cmd.Env = j.dir, j.env
	if j.inPod {
		cmd.Env = slices.Concat(j.env, harness.Relayed)
	}
	return cmd
}

// shell returns what a person would type: the commands that the runner would run, joined by &&.
// Other commands may follow init instead.
func (j job) shell(b *testing.B, instead ...string) *exec.Cmd {
	b.Helper()
	dry := j.runner(b, "--dry-run")
	out, err := dry.Output()
	if err != nil {
		b.Fatalf("%s: %v", dry, err)
	}
	var commands []string
	for line := range strings.Lines(string(out)) {
		if strings.HasPrefix(line, j.runtime+" ") {
			commands = append(commands, strings.TrimSuffix(line, "\n"))
		}
	}
	if len(commands) != 2 {
		b.Fatalf("init and apply are two commands, not\n%s", out)
	}
	for i, command := range instead {
		commands = append(commands[:i+1], j.runtime+" "+command)
	}
	cmd := exec.Command("sh", "-c", strings.Join(commands, " && "))
	cmd.Dir, cmd.Env = filepath.Join(j.dir, "config"), j.env
	return cmd
}

// cost is the time that a run took, in milliseconds. The CPU time includes all its processes.
type cost struct{ wall, cpu float64 }

func measure(b *testing.B, cmd *exec.Cmd) cost {
	b.Helper()
	output, err := os.Create(filepath.Join(b.TempDir(), "output"))
	if err != nil {
		b.Fatal(err)
	}
	defer output.Close()
	cmd.Stdout, cmd.Stderr = output, output
	start := time.Now()
	err = cmd.Run()
	wall := time.Since(start)
	if err != nil {
		text, _ := os.ReadFile(output.Name())
		b.Fatalf("%s: %v\n%s", cmd, err, text)
	}
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return cost{wall: milliseconds(wall), cpu: milliseconds(cpu)}
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
