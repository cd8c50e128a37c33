//go:build integration

package launchcmd

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
)

// launched starts a Job, and returns its arguments and its files.
func (t *terminal) launched(args ...string) (string, map[string]string) {
	t.Helper()
	t.must(0, append(args, "--detach")...)
	job := t.jobs()[0]
	config, err := t.client.CoreV1().Secrets(t.namespace).Get(t.Context(), job.Name+"-config", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for name, content := range config.Data {
		files[name] = string(content)
	}
	return strings.Join(job.Spec.Template.Spec.Containers[0].Args, " "), files
}

func TestRuntimeFlags(t *testing.T) {
	term := setUp(t)
	want := map[string]string{"main.tf.json": `{"variable": {"v": {}, "w": {}}}`, ".terraform.lock.hcl": "# pins", "a.tfvars": "v = 1", "rc": "# login"}
	for name, text := range want {
		term.write(name, text)
	}
	args, files := term.launched(term.args("apply", "--var", "v=overridden", "--var", "w=[hunter2]", "--var-file", term.dir+"/a.tfvars",
		"--cli-config", term.dir+"/rc", "--pass-env", "TF_TOKEN_*", "--parallelism", "3",
		"--target", `a.b["$(x),$$"]`, "--replace", "a.c", "--refresh=false")...)
	const wantArgs = " --var-file=/captf/config/var-v.tfvars --var-file=/captf/config/var-w.tfvars.json --pass-env=TF_TOKEN_* " +
		`--cli-config=/captf/config/.captf.tfrc --parallelism=3 --target=a.b["$$(x),$$$$"] --replace=a.c --refresh=false `
	if !strings.Contains(args, wantArgs) || strings.Contains(args, "hunter2") {
		t.Errorf("the arguments are %s", args)
	}
	want["var-w.tfvars.json"], want["var-v.tfvars"], want[".captf.tfrc"] = `{"w":"[hunter2]"}`, "v = 1\n", "# login"
	if diff := cmp.Diff(want, files); diff != "" {
		t.Errorf("files (-want +got)\n%s", diff)
	}
}

// Only the runner can see the types of the variables of a root in the image.
func TestRootOrModuleInTheImage(t *testing.T) {
	args, files := setUp(t).launched("apply", "tc/prod", "--image", "i", "--root", "/infra/prod", "--var", "v=[hunter2]")
	if !strings.Contains(args, " --root=/infra/prod --var-file=/captf/config/var-v.assignment ") || !cmp.Equal(files, map[string]string{"var-v.assignment": "v=[hunter2]"}) {
		t.Errorf("the arguments are %s, the files %q", args, files)
	}
	if args, _ := setUp(t).launched("apply", "tc/prod", "--image", "i", "--module", "/infra/net"); !strings.Contains(args, " --module=/infra/net ") {
		t.Errorf("the arguments are %s", args)
	}
}

func TestCallingRootHandsOnEveryVariable(t *testing.T) {
	term := setUp(t)
	term.must(2, "apply", "tc/prod", "--image", "i", "--pass-env", "TF_VAR_*")
	_, files := term.launched("apply", "tc/prod", "--image", "i", "--var", `zones=["a"]`, "--pass-env", "TF_VAR_word")
	if root := files["main.tf.json"]; !strings.Contains(root, "${var.zones}") || !strings.Contains(root, "${var.word}") || files["var-zones.tfvars"] == "" {
		t.Errorf("the files are %q", files)
	}
}

func TestTargetedDestroyKeepsState(t *testing.T) {
	term := setUp(t)
	code := term.begin(term.args("destroy", "--target", "a.b")...)
	job := term.end(jobtest.Succeeded)
	term.code(code, 0)
	term.must(0, "attach", job)
	if !term.stateIsThere() {
		t.Error("the state is gone")
	}
}
