package runner

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/result"
)

func (r *podRun) debug() (int, error) {
	return Debug(r.t.Context(), r.options, Host{Environ: r.environ, Log: slog.New(slog.NewTextHandler(&r.log, nil))})
}

func TestDebugLeavesOnlyThePersonsFilesInTheRoot(t *testing.T) {
	for name, change := range map[string]func(*Options){
		"after init":  func(*Options) {},
		"before init": func(o *Options) { o.Bin = []string{"/no/runtime"} },
	} {
		r := newPodRun(t)
		r.write("src/terraform.tfvars.json", "{}")
		r.write("src/main.tf", `variable "v" {}`)
		r.options.Vars = []string{"v=1"}
		change(&r.options)
		_, err := r.debug()
		left, _ := os.ReadDir(filepath.Join(r.options.Workdir, "root", r.options.Root))
		if got := fmt.Sprint(left); got != "[- main.tf - terraform.tfvars.json]" || err == nil {
			t.Errorf("%s: the root has %s: %v", name, got, err)
		}
	}
}

func TestSecondDebugLeavesTheFilesOfTheFirst(t *testing.T) {
	r := newPodRun(t)
	first, err := workdir.Claimer{}.Claim(t.Context(), r.options.Workdir)
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	r.write("work/.captf-sandbox/terraform.tfstate", "")
	code, err := r.debug()
	if _, gone := os.Stat(filepath.Join(r.dir, "work/.captf-sandbox")); code != result.ExitUsage || gone != nil {
		t.Errorf("exit %d: %v; the first one's copy: %v", code, err, gone)
	}
}

func TestOnlyAPodWaitsForItsNetworkToDebug(t *testing.T) {
	for _, underDocker := range []bool{true, false} {
		r := newPodRun(t)
		var requests atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
			if requests.Add(1) == 1 {
				http.Redirect(w, request, "gone://", http.StatusFound) // an error that the client does not repeat
				return
			}
			r.ServeHTTP(w, request)
		}))
		t.Cleanup(server.Close)
		r.options.BackendConfig = []string{"secret_suffix=s", "namespace=ns", "host=" + server.URL}
		r.environ = []string{"KUBERNETES_SERVICE_HOST=127.0.0.1"}
		if underDocker {
			r.environ = append(r.environ, runflag.EnvPrivate+"=file")
		}
		_, err := r.debug()
		if strings.Contains(fmt.Sprint(err), "captf debug --pod") != underDocker || strings.Contains(r.log.String(), "waiting for the pod's network") == underDocker {
			t.Errorf("under docker: %t: %v\n%s", underDocker, err, &r.log)
		}
	}
}

func TestRunWithADebugLogWarnsOfItsCredentials(t *testing.T) {
	for _, hasLog := range []bool{true, false} {
		r := newPodRun(t)
		if hasLog {
			r.options.DebugLog = filepath.Join(r.dir, "debug.log")
		}
		r.ends(reachedInit)
		if strings.Contains(r.log.String(), "the debug log holds credentials") != hasLog {
			t.Errorf("with a log: %t:\n%s", hasLog, &r.log)
		}
	}
}

func TestAdviceOfDebugForOwnBackendLeadsToAPlan(t *testing.T) {
	r := newPlainRun(t)
	r.write("src/main.tf", s3Block)
	r.useScript(`state) exit ;; show) echo '{"format_version": "1.2"}'; exit ;;`)
	r.options.BackendConfig, r.options.OwnBackend = nil, true
	if code, err := r.debug(); code != result.ExitUsage || !strings.Contains(fmt.Sprint(err), "leave it out") {
		t.Errorf("exit %d: %v", code, err)
	}
	r.options.OwnBackend = false
	if code, err := r.debug(); code != result.ExitDone {
		t.Errorf("without the flag, exit %d: %v", code, err)
	}
}

func TestRefusedPolicyCreatesNoDebugLog(t *testing.T) {
	r := newPodRun(t)
	r.options.Policy, r.options.DebugLog = "/no/policy", filepath.Join(r.dir, "debug.log")
	r.ends(result.ExitUsage, "--policy")
	if _, err := os.Stat(r.options.DebugLog); err == nil {
		t.Error("the log exists")
	}
}
