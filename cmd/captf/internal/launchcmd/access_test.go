//go:build integration

package launchcmd

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/launch"
)

func TestLaterRunsHaveTheIdentityOfTheApply(t *testing.T) {
	term := setUp(t)
	core := term.client.CoreV1()
	secret := &corev1.Secret{Name: "cloud", StringData: map[string]string{"TF_VAR_region": "north"}}
	_, errSecret := core.Secrets(term.namespace).Create(t.Context(), secret, metav1.CreateOptions{})
	_, errAccount := core.ServiceAccounts(term.namespace).Create(t.Context(), &corev1.ServiceAccount{Name: "deployer"}, metav1.CreateOptions{})
	if err := errors.Join(errSecret, errAccount); err != nil {
		t.Fatal(err)
	}
	patch := term.write("patch.yaml", "spec: {template: {metadata: {labels: {identity: workload}}}}")
	term.applies("--image one --env-from-secret cloud --pass-env TF_VAR_region --service-account deployer --memory 3Gi --job-patch "+patch, jobtest.Succeeded)
	term.must(0, "drift", "tc/prod", "--dry-run")
	term.says(term.out, "serviceAccountName: deployer", "name: cloud", "--pass-env=TF_VAR_region", "memory: 3Gi", "identity: workload")
	term.clear()
	term.must(0, "drift", "tc/prod", "--dry-run", "--service-account", launch.DefaultServiceAccount)
	term.says(term.out, "serviceAccountName: "+launch.DefaultServiceAccount)

	term.write("patch.yaml", "spec: {template: {spec: {containers: [{name: runner, env: [{name: TOKEN, value: hunter2}]}]}}}")
	term.applies("--image one --job-patch "+patch, jobtest.Succeeded)
	for _, op := range []string{"drift", "apply"} {
		term.clear()
		term.must(2, op, "tc/prod", "--dry-run")
		term.says(term.err, "--job-patch that is not recorded", "a file with {}")
	}
	term.must(0, "plan", "tc/prod", "--dry-run")
	term.must(0, "apply", "tc/prod", "--dry-run", "--job-patch", patch)
	term.applies("--job-patch "+term.write("patch.yaml", "{}"), jobtest.Succeeded)
	term.must(0, "apply", "tc/prod", "--dry-run")
}
