//go:build e2e

package cluster

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// TestDocker runs these, because they need its images.

// faultyRoot fails once its resource exists: in the first apply, and in every plan after it.
const faultyRoot = `
variable "flag" { default = "" }
variable "env" { default = "" }
resource "terraform_data" "done" { input = "made" }
output "wrong" { value = "${tonumber(terraform_data.done.output)} ${var.flag} ${length(var.env)}" }
`

// debugging is what captf debug has printed.
type debugging struct{ script, said string }

// debug runs captf debug, which must end with this exit code.
func (s *subject) debug(t *testing.T, code int, args ...string) debugging {
	t.Helper()
	var said strings.Builder
	temp := t.TempDir()
	cmd := exec.Command(tools.Build(t, "./cmd/captf"), append([]string{"debug", "-n", s.object.Namespace}, args...)...)
	cmd.Env, cmd.Stderr = []string{"KUBECONFIG=" + kubeconfig(t), "TMPDIR=" + temp}, &said
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("captf debug %q: %v\n%s", args, err, &said)
	}
	if open := withDocker(t, "find", temp, "-mindepth", "1", "-perm", "/077"); open != "" {
		t.Errorf("not private:\n%s", open)
	}
	return debugging{strings.TrimSpace(string(out)), said.String()}
}

// types gives a line to a shell, with RUN for the script, and checks its exit code and output.
func (d debugging) types(t *testing.T, line string, code int, texts ...string) {
	t.Helper()
	out := exitsWithDocker(t, code, "env", "PATH=/usr/bin:/bin", "sh", "-c", strings.ReplaceAll(line, "RUN", d.script))
	for _, text := range texts {
		wantSaid(t, result.Plain(out), text)
	}
}

// root returns the folder that captf debug has named for edits.
func (d debugging) root() string {
	return regexp.MustCompile(`edit the root in (.*)`).FindStringSubmatch(d.said)[1]
}

// mends goes from the error of faultyRoot to a plan that shows its variables as given.
func (d debugging) mends(t *testing.T, given string) {
	t.Helper()
	wantSaid(t, d.said, "Invalid function argument")
	wantSaid(t, d.said, "CAPTF_DEBUG_LOG=/dev/stderr")
	d.types(t, "RUN", 1, "Invalid function argument")
	withDocker(t, "sed", "-i", "s/tonumber/upper/", filepath.Join(d.root(), "main.tf"))
	d.types(t, "RUN --op=apply", 0, "MADE "+given)
	d.types(t, "echo terraform_data.done.output | RUN tofu console", 0, `"made"`)
}

// wantUnchanged returns a check that no Secret, Lease or ConfigMap has been written since.
func (s *subject) wantUnchanged(t *testing.T) func() {
	versions := func() string {
		return s.kubectl(t, "get", "secrets,leases,configmaps", "-o", "custom-columns=:.metadata.name,:.metadata.resourceVersion")
	}
	before := versions()
	return func() {
		if after := versions(); after != before {
			t.Errorf("before:%safter:%s", before, after)
		}
	}
}

// dockerDebug debugs a standalone Job, which has a secret with a line break.
func dockerDebug(t *testing.T, runtime string) {
	s := newSubject(t, runtime)
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+faultyRoot)
	s.kubectl(t, "create", "secret", "generic", "cloud", "--from-literal=TF_VAR_env=hunter\n2")
	s.fails(t, s.applyExample(t, "demo-apply", withCloud("--var=flag=it's `so`")), 1, "main.tf")
	defer s.wantUnchanged(t)()
	d := s.debug(t, 0, "demo")
	d.mends(t, "it's `so` 8")
	d.types(t, "echo 'terraform apply -auto-approve' | RUN sh", 1, "this is a copy")
}

func withCloud(flag string) func(*batchv1.JobSpec) {
	return func(job *batchv1.JobSpec) {
		c := &job.Template.Spec.Containers[0]
		c.Args = append(c.Args, flag)
		c.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "cloud"}}}}
	}
}

func dockerDebugBackendFlags(t *testing.T) {
	s := newSubject(t, "opentofu")
	const guarded = `resource "terraform_data" "guarded" {
  lifecycle { prevent_destroy = true }
}`
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+faultyRoot+guarded)
	s.kubectl(t, "create", "secret", "generic", "cloud", "--from-literal=WORD=hunter22")
	job := exampleJob(t, "backend-flags")
	withCloud("--var=env=$(WORD)")(&job.Spec)
	s.fails(t, s.start(t, job), 1, "main.tf")
	check := s.wantUnchanged(t)
	d := s.debug(t, 0, "job/"+job.Name)
	d.mends(t, " 8")
	d.types(t, "grep hunter22 RUN", 1)
	d.types(t, "TF_LOG=debug RUN", 0, "[DEBUG]")
	d.types(t, `echo 'echo $((6*7)); exit 3' | script -qec "RUN sh" /dev/null`, 3, "42")
	check()

	s.kubectl(t, "delete", "configmap", "demo-root")
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+strings.Replace(faultyRoot, "tonumber", "upper", 1)+guarded)
	job.Name = "destroy"
	setFlag(job, "--op=destroy")
	s.fails(t, s.start(t, job), 1, "main.tf")
	defer s.wantUnchanged(t)()
	d = s.debug(t, 0, "job/destroy")
	d.types(t, "RUN", 1, "cannot be destroyed")
	withDocker(t, "sed", "-i", "/prevent_destroy/d", filepath.Join(d.root(), "main.tf"))
	d.types(t, "RUN", 0, "2 to destroy")
	d.types(t, "echo terraform_data.done.output | RUN tofu console", 0, `"made"`)
}

func dockerDebugLaunch(t *testing.T) {
	l := newLauncher(t, "terraform")
	l.root = filetest.Tree(t, map[string]string{"main.tf": faultyRoot})
	l.must(t, 1, "apply", "--var", "flag=it's", "--image", "localhost/captf-terraform-bare:dev")
	check := l.wantUnchanged(t)
	d := l.debug(t, 0, "demo")
	d.mends(t, "it's 0")
	d.types(t, "RUN sh", 2, "name a program that the image has")
	check()

	withDocker(t, "cp", filepath.Join(d.root(), "main.tf"), l.root)
	l.must(t, 0, "plan", "--var", "flag=kept", "--keep-root")
	l.debug(t, 0, "demo").types(t, "RUN", 0, "kept 0")
	l.must(t, 0, "plan")
	if left := l.kubectl(t, "get", "secrets", "-o", "name", "-l", launch.LabelConfig); left != "" {
		t.Errorf("the root outlived the next run: %s", left)
	}
}

// dockerDebugController debugs a controller's Job whose dead pod holds the lock, and whose objects are on a claim.
func dockerDebugController(t *testing.T) {
	s := newSubject(t, "opentofu")
	run := s.launch(t, naming.Apply, `{"second": "10m"}`, nil)
	run.job(t)
	s.awaitSecond(t)
	poll(t, "a checkpoint", func(context.Context) (bool, error) { return len(s.known(t)) > 0, nil })
	(&launcher{subject: s}).kill(t)
	run.end(t, s)
	if !s.look(t).Lock.Held() {
		t.Fatal("the dead pod holds no lock")
	}
	defer s.wantUnchanged(t)()
	wantSaid(t, s.debug(t, 0, "demo").said, "-v FOLDER:"+dataDir)
	d := s.debug(t, 0, "demo", "-v", s.data+":"+dataDir)
	d.types(t, "RUN --var balloon=many", 1, "Invalid operand")
	withDocker(t, "sed", "-i", "s/var.balloon/0/g", filepath.Join(d.root(), "main.tf"))
	d.types(t, "RUN --var balloon=many", 0, "1 to add")
	d.types(t, "echo probe_file.first.path | RUN tofu console", 0, dataDir+"/first")

	// An edit of the image's module is kept too.
	filetest.Put(t, filepath.Join(d.root(), "call.tf"), "module \"this\" {\n source = \"/captf/module\"\n dir = \"/tmp\"\n}")
	d.types(t, "RUN", 0, `"hello"`)
	withDocker(t, "sed", "-i", "s/hello/edited/", filepath.Join(d.root(), "../.called-this/captf/module/main.tf"))
	d.types(t, "RUN tofu init -upgrade && RUN", 0, `"edited"`)
}

// dockerDebugProvider tries out of habit to change an object that the Job's account may change.
func dockerDebugProvider(t *testing.T) {
	const root = `
variable "namespace" {}
resource "kubernetes_secret_v1" "managed" {
  metadata {
    namespace = var.namespace
    name      = "managed"
  }
  data = { at = timestamp() }
}`
	l := newLauncher(t, "opentofu")
	l.root = filetest.Tree(t, map[string]string{"main.tf": root})
	l.must(t, 0, "apply", append(l.withProviders(t, "kubernetes"), "--keep-root", "--image", "localhost/captf-opentofu:dev")...)
	job := l.kubectl(t, "get", "jobs", "-o", "jsonpath={.items[0].metadata.name}")
	check := l.wantUnchanged(t)
	d := l.debug(t, 0, job)
	d.types(t, "RUN", 0, "1 to change")
	work := filepath.Join(filepath.Dir(d.script), "work")
	d.types(t, `RUN sh -c 'tofu apply -auto-approve; tofu destroy -auto-approve; tofu import kubernetes_secret_v1.managed a/b; : >~/tried; sleep 600' &
		until [ -e `+work+`/tried ]; do kill -0 $! || exit; sleep 0.1; done
		RUN
		docker kill "$(docker ps -q --filter volume=/captf/access)"; wait $!`, 137, "this is a copy", "another run is working in it")
	d.types(t, "RUN", 0, "1 to change")
	check()
	for _, gone := range []string{"secret/" + job + "-config", "job/" + job} {
		l.kubectl(t, "delete", gone)
		wantSaid(t, l.debug(t, 1, job).said, "--keep-root")
	}
}

// dockerDebugOldRunner gives the script the runner of a release that has no command debug.
func dockerDebugOldRunner(t *testing.T) {
	const old = "localhost/captf-runner:old"
	withDocker(t, "sh", "-ec", `tar -C "$0" -c captf-runner | /usr/bin/docker import -c 'ENTRYPOINT ["/captf-runner"]' - "$1"`,
		filepath.Dir(tools.BuildRelease(t, "8d9c554f", "./cmd/captf-runner")), old)
	l := newLauncher(t, "opentofu")
	l.must(t, 0, "plan", "--keep-root")
	d := l.debug(t, 0, "demo", "--runner-image", old)
	d.types(t, "RUN --target probe_file.first", 0, "plans on the real state", "1 to add")
	for _, refused := range []string{"sh", "--op=apply", "--refresh=false -op apply", "--refresh=false sh", "-- state list"} {
		d.types(t, "RUN "+refused, 2, "--runner-image")
	}

	// A standalone Job gets no plan from that runner. This one has its runner in a script.
	l.kubectl(t, "apply", "-f", deploy(t, "examples", "root.yaml"))
	l.applyExample(t, "script", func(job *batchv1.JobSpec) {
		job.Suspend = new(true)
		containerOfJobPage(t, "## A script around the runner", &job.Template.Spec.Containers[0])
	})
	defer l.wantUnchanged(t)()
	l.debug(t, 0, "job/script", "--runner-image", old, "--", "--root=/src", "--stack=new").types(t, "RUN", 2, "--runner-image")
	l.debug(t, 0, "job/script", "--", "--root=/src", "--stack=new").types(t, "RUN", 0, "there is no state", "1 to add")
}

func dockerDebugGuide(t *testing.T) {
	followPages(t, `export DOCKER_HOST=`+os.Getenv("CAPTF_DOCKER_HOST")+`
ln -s /usr/bin/docker "$PROJECT/deploy" .
kubectl config set-context --current --namespace `+newSubject(t, "").object.Namespace, "debug.md")
}
