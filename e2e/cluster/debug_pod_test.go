//go:build e2e

package cluster

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// waitingPod has the lines that captf debug --pod has printed.
type waitingPod struct {
	debugging
	name, shell, plan, list, copyOut, copyIn, remove string
}

// debugInPod creates the pod, and waits for it as captf debug says.
func (s *subject) debugInPod(t *testing.T, args ...string) waitingPod {
	t.Helper()
	files := func() string { return withDocker(t, "find", s.person(t).home) }
	before := files()
	d := s.debug(t, 0, append([]string{"--pod"}, args...)...)
	if after := files(); after != before {
		t.Errorf("it has written on this machine:\n%s", after)
	}
	kubectlIn(t, d.script, "create", "-f", "-")
	lines := regexp.MustCompile(`(?m)^  kubectl .*`).FindAllString(d.said, -1)
	if len(lines) != 6 {
		t.Fatalf("want the lines that wait, enter, list, copy and delete:\n%s", d.said)
	}
	d.types(t, lines[0], 0)
	_, name, _ := strings.Cut(lines[0], "pod/")
	return waitingPod{d, name, lines[1], strings.TrimSuffix(strings.Replace(lines[1], " -it ", " -i ", 1), " sh"), lines[2], lines[3], lines[4], lines[5]}
}

// edits changes the listed file that matches a pattern with sed, by the printed lines. It returns the person's copy.
func (w waitingPod) edits(t *testing.T, pattern, command string) string {
	t.Helper()
	filled := strings.NewReplacer("LISTED_FILE", `"$file"`, "YOUR_FILE", "edited.tf")
	w.types(t, fmt.Sprintf("file=$(%s | grep %s) && %s && sed -i %s edited.tf && %s", w.list, shell.Quote(pattern), filled.Replace(w.copyOut), shell.Quote(command), filled.Replace(w.copyIn)), 0)
	return w.home + "/edited.tf"
}

// wantSilentLog also checks that the pod has lived until now.
func (s *subject) wantSilentLog(t *testing.T, w waitingPod) {
	t.Helper()
	log, phase := s.kubectl(t, "logs", "--all-containers", w.name), s.kubectl(t, "get", "pod", w.name, "-o", "jsonpath={.status.phase}")
	if log != "" || phase != "Running" {
		t.Errorf("the pod is %s, and its log has:\n%s", phase, log)
	}
}

func TestDebugPodGetsASecretFlagAndLogsNothing(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	s.kubectl(t, "create", "configmap", "demo-root", `--from-literal=main.tf=variable "env" {}`)
	s.kubectl(t, "create", "secret", "generic", "cloud", "--from-literal=WORD=hunter2", "--from-literal=CAPTF_DEBUG_LOG=/proc/1/fd/2")
	s.applyExample(t, "demo-apply", withCloud("--var=env=$(WORD)"), func(job *batchv1.JobSpec) { job.Suspend = new(true) })
	w := s.debugInPod(t, "job.batch/demo-apply")
	if strings.Contains(w.script+w.said, "hunter2") {
		t.Errorf("the secret is printed:\n%s%s", w.said, w.script)
	}
	w.types(t, `echo 'echo var.env | tofu console; exit 3' | script -qec `+shell.Quote(w.shell)+` /dev/null`, 3, `"hunter2"`)
	s.wantSilentLog(t, w)
}

// serviceRoot fails once its resource exists, with a value that only the Service has.
const serviceRoot = `
data "terraform_remote_state" "db" {
  backend = "http"
  config  = { address = "https://db.infra.svc/", skip_cert_verification = true, retry_max = 0 }
}
resource "terraform_data" "done" { input = data.terraform_remote_state.db.outputs.word }
output "wrong" { value = tonumber(terraform_data.done.output) }
`

// withService gives the Job a Service with a state. This cluster has no DNS, so the pod knows the name from its spec.
func (s *subject) withService(t *testing.T) func(*batchv1.JobSpec) {
	address, _ := serveToPods(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"version": 4, "serial": 1, "lineage": "l", "outputs": {"word": {"value": "served", "type": "string"}}}`)
	}))
	server, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	kubectlIn(t, fmt.Sprintf(`
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {ports: [{port: 443}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: db, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
endpoints: [{addresses: [%s]}]
ports: [{name: "", port: %s}]`, server.Hostname(), server.Port()), "-n", s.object.Namespace, "create", "-f", "-")
	ip := net.ParseIP(s.kubectl(t, "get", "service", "db", "-o", "jsonpath={.spec.clusterIP}"))
	return func(job *batchv1.JobSpec) {
		job.Template.Spec.HostAliases = []corev1.HostAlias{{IP: ip.String(), Hostnames: []string{"db.infra.svc"}}}
	}
}

// dockerDebugService follows the advice from docker to a pod.
func dockerDebugService(t *testing.T) {
	s := newSubject(t, "opentofu")
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+serviceRoot)
	service := s.withService(t)
	s.fails(t, s.applyExample(t, "demo-apply", service), 1, "main.tf")
	check := s.wantUnchanged(t)
	s.debug(t, 0, "demo").types(t, "CAPTF_DOCKER_OPTIONS=--dns=127.0.0.1 RUN", 3, "captf debug --pod")

	w := s.debugInPod(t, "demo")
	w.types(t, w.plan, 1, `cannot convert "served" to number`)
	mended := w.edits(t, "main.tf", "s/tonumber/upper/")
	w.types(t, w.plan, 0, `"SERVED"`)
	w.types(t, "echo 'echo terraform_data.done.output | tofu console; tofu apply -auto-approve' | "+w.shell, 1, `"served"`, "this is a copy")
	check()

	s.kubectl(t, "delete", "configmap", "demo-root")
	s.kubectl(t, "create", "configmap", "demo-root", "--from-file=main.tf="+mended)
	s.succeeds(t, s.applyExample(t, "mended", service))
	s.wantSilentLog(t, w)
	w.types(t, w.remove, 0, "deleted")
}

func TestDebugPodHoldsUpNoRun(t *testing.T) {
	t.Parallel()
	t.Run("launcher", func(t *testing.T) {
		t.Parallel()
		l := newLauncher(t, "terraform")
		l.root = ""
		l.must(t, 0, "plan", "--var", "dir=/captf/work", "--keep-root")
		w := l.debugInPod(t, "demo")
		w.types(t, w.plan, 0, "1 to add")
		w.types(t, w.plan+" tofu fmt -check /captf/work/.called-this/captf/module", 0) // this image has no find
		l.must(t, 0, "apply", "--var", "dir=/captf/work")
		l.captfSays(t, "doctor demo", "Succeeded")
		w.types(t, "echo module.this | "+w.plan+" terraform console", 0, "/captf/work")
		l.wantSilentLog(t, w)
	})
	t.Run("controller", func(t *testing.T) {
		t.Parallel()
		s := newSubject(t, "opentofu")
		if e := s.launch(t, naming.Apply, `{"balloon": "many"}`, nil).end(t, s); e.exit != 1 {
			t.Fatalf("the first Job ended so: %s", e)
		}
		check := s.wantUnchanged(t)
		w := s.debugInPod(t, "demo", "--runner-image", "localhost/captf-runner:dev")
		wantSaid(t, w.said, "claim data, which may hold up the next Job")
		w.types(t, w.plan, 1, "Invalid operand")
		check()
		if e := s.launch(t, naming.Apply, `{}`, nil).end(t, s); e.exit != 0 || !s.made("second") {
			t.Errorf("the next Job ended so: %s", e)
		}
		s.wantSilentLog(t, w)
	})
	t.Run("CAPTF", func(t *testing.T) {
		t.Parallel()
		s := newSubject(t, "opentofu")
		kubectlIn(t, captfObjects, "-n", s.object.Namespace, "apply", "-f", "-")
		for _, name := range []string{"root", "captf-inputs-c-demo"} {
			s.kubectl(t, "create", "secret", "generic", name, "--from-literal=main.tf="+faultyRoot)
		}
		s.runAsCAPTF(t, naming.Apply, 1)
		s.kubectl(t, "delete", "secret", "root")
		w := s.debugInPod(t, "tc/demo")
		wantSaid(t, w.said, "the root is that of the last apply")
		w.types(t, w.plan, 1, "Invalid function argument")
	})
}

// roleRoot is a root as CAPTF renders it.
const roleRoot = `--from-literal=main.tf.json={"module": {"role": {"source": "../../module", "dir": "/captf/work"}}}`

func TestDebugPodEditsTheModuleOfCAPTF(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	kubectlIn(t, captfObjects, "-n", s.object.Namespace, "apply", "-f", "-")
	s.kubectl(t, "create", "secret", "generic", "root", roleRoot)
	// The images with a module have no find, so the stock image gets one that is just as read-only.
	s.kubectl(t, "create", "configmap", "module", "--from-literal=main.tf=variable \"dir\" {}\nresource \"terraform_data\" \"a\" { input = \"hello\" }")
	job := s.captfJob(t, naming.Plan, nil)
	job.Spec.Suspend = new(true)
	pod, module := &job.Spec.Template.Spec, corev1.LocalObjectReference{Name: "module"}
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "module", ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: module}})
	pod.Containers[0].Image = "localhost/captf-opentofu:dev"
	pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "module", MountPath: "/captf/module"})
	w := s.debugInPod(t, "job/"+s.start(t, job).Name)
	wantSaid(t, w.said, "NetworkPolicy")
	w.types(t, w.plan, 0, `"hello"`)
	w.edits(t, "module/main.tf", "s/hello/edited/")
	w.types(t, w.plan, 0, `"edited"`)
}

func TestDebugPodServesNoRequests(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	s.kubectl(t, "apply", "-f", deploy(t, "examples", "root.yaml"))
	s.kubectl(t, "create", "service", "clusterip", "shop", "--tcp=80") // it selects app=shop
	s.applyExample(t, "hook", func(job *batchv1.JobSpec) {
		job.Suspend = new(true)
		job.Template.Labels = map[string]string{"app": "shop"}
	})
	w := s.debugInPod(t, "job/hook")
	w.types(t, w.plan, 0, "1 to add")
	if ready := s.kubectl(t, "get", "endpointslices", "-o", "jsonpath={.items[*].endpoints[*].conditions.ready}"); ready != "false" {
		t.Errorf("the endpoints of the Service are ready: %q", ready)
	}
}

func TestDebugPodRunsOnlyTheContainersThatAreKept(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	s.applyExample(t, "demo-apply", func(job *batchv1.JobSpec) {
		job.Suspend = new(true)
		pod := &job.Template.Spec
		pod.Volumes[0].VolumeSource = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
		s.withData(pod)
		for _, c := range [][2]string{{"clone", `echo 'resource "terraform_data" "cloned" {}' >/src/main.tf`}, {"apply", "exit 1"}} {
			other := *pod.Containers[0].DeepCopy()
			other.Name, other.Command, other.Args = c[0], []string{"sh", "-c", c[1]}, nil
			pod.InitContainers = append(pod.InitContainers, other)
		}
	})
	wantSaid(t, s.debug(t, 2, "job/demo-apply", "--pod").said, "--keep")
	w := s.debugInPod(t, "job/demo-apply", "--keep", "clone")
	wantSaid(t, w.said, "--keep apply")
	w.types(t, w.plan, 0, "terraform_data.cloned")
	w.types(t, w.plan+" touch "+dataDir+"/written", 1, "Read-only file system")
}
