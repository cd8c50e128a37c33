package request

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/launch"
)

func TestListedStackTakesNoAccessFromItsRecord(t *testing.T) {
	secret := []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{Name: "aws"}}}
	for _, row := range []struct {
		had      launch.Access
		key, ask string
	}{
		{launch.Access{ServiceAccount: "admin"}, "service-account", "`service-account: admin` to keep it, or `service-account: \"\"` to go without"},
		{launch.Access{EnvFrom: secret}, "env-from-secret", "`env-from-secret: [aws]` to keep it, or `env-from-secret: []` to go without"},
		{launch.Access{PassEnv: []string{"TF_TOKEN_*"}}, "pass-env", "`pass-env: [TF_TOKEN_*]` to keep it, or `pass-env: []` to go without"},
		{launch.Access{Patch: []byte("{}")}, "job-patch", "`job-patch: FILE` to keep it, or `job-patch: \"\"` to go without"},
		{launch.Access{PatchOmitted: true}, "job-patch", "`job-patch: FILE` to keep it, or `job-patch: \"\"` to go without"},
		{launch.Access{BackendConfig: []string{"key=a"}}, "backend-config", "`backend-config: [key=a]` to keep it, or `backend-config: []` to go without"},
		{launch.Access{Workspace: "blue"}, "workspace", "`workspace: \"blue\"` to keep it, or `workspace: \"\"` to go without"},
	} {
		row.had.Spot = true
		last := &launch.Record{Access: &row.had}
		if _, asked := withoutListedAccess(last, func(key string) bool { return key != row.key }, true); !slices.Equal(asked, []string{row.ask}) {
			t.Errorf("without %s: %q", row.key, asked)
		}
		rest, asked := withoutListedAccess(last, func(key string) bool { return key == row.key }, true)
		if want := (launch.Access{ServiceAccount: launch.DefaultServiceAccount, Spot: true}); asked != nil || !reflect.DeepEqual(*rest.Access, want) {
			t.Errorf("with %s: %q, and the run takes %+v", row.key, asked, rest.Access)
		}
	}
	moved := &launch.Record{Access: &launch.Access{ServiceAccount: launch.DefaultServiceAccount, BackendConfig: []string{"key=a"}, Workspace: "blue"}}
	if _, asked := withoutListedAccess(moved, func(string) bool { return false }, false); asked != nil {
		t.Errorf("with the default account, and without a backend: %q", asked)
	}
}

func TestPatternsThatAListDrops(t *testing.T) {
	last := &launch.Record{Access: &launch.Access{PassEnv: []string{"TF_VAR_a", "KUBE_CTX"}}}
	for passed, want := range map[string][]string{"TF_VAR_*": {"KUBE_CTX"}, "TF_VAR_a KUBE_CTX": nil, "": nil} {
		if got := droppedPatterns(last, strings.Fields(passed)); !slices.Equal(got, want) {
			t.Errorf("%q drops %q, want %q", passed, got, want)
		}
	}
}
