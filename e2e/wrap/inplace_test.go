//go:build privileged

package wrap

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/test/tools"
)

// Each command has to do what it does without wrap, and to say that it is not protected.
func TestStepsAside(t *testing.T) {
	const apply = "$TF apply -auto-approve -var content=one"
	for name, c := range map[string]struct{ backend, script, because string }{
		"an unknown flag":    {"s3", apply + " -backup=-", "not defined: -backup"},
		"no lock":            {"s3", "TF_CLI_ARGS_apply=-lock=false " + apply, "-lock=false"},
		"an answer":          {"s3", "echo yes | $TF apply -var content=one", "-auto-approve"},
		"a pipe":             {"s3", `bash -c '$TF apply -auto-approve -var-file=<(cat prod.tfvars)'`, "not a regular file"},
		"standard input":     {"s3", `$TF apply -auto-approve -var-file=/dev/stdin <prod.tfvars`, "not a regular file"},
		"an inherited file":  {"s3", `$TF apply -auto-approve -var-file=/dev/fd/3 3<prod.tfvars`, "not a regular file"},
		"a local state":      {"s3", "rm -r backend.tf .terraform; $TF init >/dev/null; " + apply, "local"},
		"a read-only root":   {"s3", "mount -o bind,ro . .; cd $PWD; " + apply, "could not write"},
		"another workspace":  {"kubernetes", "$TF workspace new other; " + apply, "workspace default"},
		"no right to a pod":  {"s3", apply, "the right to get pods"},
		"no token":           {"s3", "rm /var/run/secrets/kubernetes.io/serviceaccount; " + apply, "no token"},
		"an early variable":  {"s3", `printf 'terraform {\n encryption {\n key_provider "pbkdf2" "a" { passphrase = "sixteen letters ${var.content}" }\n }\n}\n' >e.tofu; ` + apply, "TF_VAR_content"},
		"an undeclared -var": {"s3", "if " + apply + " -var typo=1; then exit 9; fi; " + apply + " -lock=false", "typo"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, tools.Runtimes(t)[0], scriptRepo(c.backend, twoFiles))
			if name == "no right to a pod" {
				s.check(s.client.RbacV1().RoleBindings(s.namespace).Delete(t.Context(), "captf-runner", metav1.DeleteOptions{}))
			}
			s.run(0, opening(c.backend)+c.script).says("runs without recovery", c.because, "Apply complete! Resources: 2 added")
			s.wantNothingLeft()
		})
	}
}

// A provisioner sees what it would see without wrap, and what it leaves in the background lives on.
func TestProvisioner(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, scriptRepo("s3", `
			resource "terraform_data" "tunnel" {
			  provisioner "local-exec" { command = "env >env; echo ${path.cwd} >cwd; sleep 600 >/dev/null 2>&1 & echo $! >pid" }
			}`))
		p := s.run(0, opening("s3")+`cd ..
			TF_LOG=error TF_CLI_ARGS_apply=-auto-approve $TF -chdir=app apply
			kill -0 $(cat app/pid)
			test $(cat app/cwd) = $PWD
			cat app/env`).isProtected()
		p.says("\nHOME="+s.path(p.name)+"\n", "\nTF_LOG=error\n", "PATH="+s.path("bin")+":")
		if strings.Contains(p.stdout.String(), "TF_CLI_ARGS") || strings.Contains(p.stdout.String(), "captf-wrap") {
			t.Errorf("the provisioner has got more than it should\n%s", p)
		}
	})
}

// The kill comes during an update, which no journal has.
func TestPlanAfterAnInterruptedUpdate(t *testing.T) {
	onEachBackend(t, func(t *testing.T, backend string, runtime tools.Runtime) {
		withoutOutputs, _, _ := strings.Cut(twoFiles, "output ")
		s, begin := newSite(t, runtime, scriptRepo(backend, withoutOutputs)), opening(backend)
		s.run(0, begin+planAndApply)
		s.repo["app/prod.tfvars"] = `content = "two"`
		reached, open := s.gate("after-update-second")
		killed := s.start(begin + planAndApply)
		reached(killed)
		killed.await("the record of the update", func() bool { return s.recordsUpdate("probe_file.second") })
		killed.kill()
		open()

		// The object is as planned, so the bare plan would give 0.
		s.run(2, begin+"$TF plan -detailed-exitcode -var-file=prod.tfvars").says("No changes.", "an earlier apply was interrupted")
		s.run(4, begin+"$TF apply "+killed.checkout+"/app/plan").says("plan again with -out")
		if !s.isLocked() {
			t.Error("the dead lock is gone")
		}
		planner := s.run(0, begin+"$TF plan -var-file=prod.tfvars -out=plan; $TF plan -detailed-exitcode -var-file=prod.tfvars")
		s.run(0, begin+"$TF apply "+planner.checkout+"/app/plan").isProtected().says("Apply complete!")
		s.wantNothingLeft()
	})
}

// Only the runtime is killed, and its pod goes on. Nothing shows the next command that the lock is not that of an import.
func TestLockOfTheOwnPod(t *testing.T) {
	s, begin := newSite(t, tools.Runtimes(t)[0], scriptRepo("s3", twoFiles)), opening("s3")
	reached, open := s.gate("plan-first")
	p := s.start(begin + "$TF plan -var content=one || $TF apply -auto-approve -var content=one")
	reached(p)
	process := p.cmd.Process.Pid
	for range []string{"wrap", "the shell", "the link", "the runtime"} {
		process = harness.ChildrenOf(process)[0].PID
	}
	harness.KillTree(process)
	open()
	p.ends(3).says("Error acquiring the state lock")
	s.run(0, begin+"$TF apply -auto-approve -var content=one").says("outcome=released", "2 added")
	s.wantNothingLeft()
}

// Two workspaces share a folder. One of them has something to import, and the other must never see those blocks.
func TestWorkspacesShareAFolder(t *testing.T) {
	root := strings.ReplaceAll(twoFiles, "${var.world}/", "${var.world}/${terraform.workspace}-") + `
		resource "terraform_data" "wait" {
		  provisioner "local-exec" { command = "cd ${var.gates}; while [ -e ${terraform.workspace} ]; do touch ${terraform.workspace}.reached; sleep 0.05; done" }
		  depends_on = [probe_file.second]
		}`
	s := newSite(t, tools.Runtimes(t)[0], scriptRepo("s3", root))
	s.flags = []string{"--checkpoint=false"}
	s.repo["app/captf_recovery_left.tf.json"] = `{"import": {"to": "probe_file.gone", "id": "left by a killed recovery"}}`
	const both = `
		TF_WORKSPACE=prod $TF apply -auto-approve -var content=one &
		TF_WORKSPACE=default $TF apply -auto-approve -var content=one
		wait $!`
	reached, open := s.gate("prod")
	killed := s.start(opening("s3") + "$TF apply -auto-approve -var content=one")
	reached(killed)
	killed.awaitJournal(restsAt("terraform_data.wait"))
	killed.kill()
	open()
	retry := s.run(0, opening("s3")+both).isProtected().says("imported what an earlier run had created")
	wantSame(t, "calls", []string{"create default-first\n", "create default-second\n", "create prod-first\n", "create prod-second\n"}, s.calls())
	if slices.ContainsFunc(filesIn(retry.checkout), func(name string) bool { return strings.Contains(name, "captf_") }) {
		t.Errorf("the checkout has %v", filesIn(retry.checkout))
	}
	s.wantNothingLeft()
}

func TestUnsavedStateIsRescued(t *testing.T) {
	t.Run("undisturbed", func(t *testing.T) { rescueUnsavedState(t, false) })
	t.Run("evicted", func(t *testing.T) { rescueUnsavedState(t, true) })
}

// rescueUnsavedState lets the bucket refuse the state during the last change.
func rescueUnsavedState(t *testing.T, evicts bool) {
	t.Parallel()
	s, begin := newSite(t, tools.Runtimes(t)[0], scriptRepo("s3", twoFiles)), opening("s3")
	var refuses atomic.Bool
	at := slices.IndexFunc(s.env, func(pair string) bool { return strings.HasPrefix(pair, "AWS_ENDPOINT_URL_S3=") })
	gateway, err := url.Parse(strings.TrimPrefix(s.env[at], "AWS_ENDPOINT_URL_S3="))
	s.check(err)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if refuses.Load() && r.Method == http.MethodPut && !strings.HasSuffix(r.URL.Path, ".tflock") {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		httputil.NewSingleHostReverseProxy(gateway).ServeHTTP(w, r)
	}))
	defer proxy.Close()
	s.env[at] = "AWS_ENDPOINT_URL_S3=" + proxy.URL
	s.flags = []string{"--checkpoint=false"}
	s.repo["app/main.tf"] = stubbornFiles
	reached, open := s.gate("before-create-second")
	p := s.start(begin + "$TF apply -auto-approve -var content=one")
	reached(p)
	refuses.Store(true)
	code := 4
	if evicts {
		p.evict()
		time.Sleep(21 * time.Second) // the rescue begins when all of the stop timeout has passed
		code = 3
	}
	open()
	p.ends(code).says("the state of this run is in Secret", "the next apply pushes it")
	if !harness.Exists(p.checkout + "/app/errored.tfstate") {
		t.Error("the script misses the errored.tfstate that the bare runtime leaves")
	}
	refuses.Store(false)
	s.run(0, begin+"$TF apply -auto-approve -var content=one").says("pushed the state that an earlier run could not save", "0 added")
	s.wantNothingLeft()
}

// recordsUpdate reports whether a record of the namespace has an unfinished update of this resource.
func (s *site) recordsUpdate(address string) bool {
	secrets, err := s.client.CoreV1().Secrets(s.namespace).List(s.Context(), metav1.ListOptions{})
	s.check(err)
	for _, secret := range secrets.Items {
		for _, data := range secret.Data {
			if record, _ := approval.Decode[approval.Ledger](data); record.CutOff[address].Stage.WasCutOff() {
				return true
			}
		}
	}
	return false
}
