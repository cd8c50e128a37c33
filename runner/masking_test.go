package runner

import (
	"encoding/base64"
	"fmt"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyCAPTFsDialectHidesLongVariablesOfTheEnvironment(t *testing.T) {
	const long, short = "0123456789abcdef", "0123456789abcde"
	for _, row := range []struct {
		name, value     string
		inCAPTF, native bool
	}{
		{"GOVC_URL", long, true, false}, {"GOVC_URL", short, false, false}, {"GOVC_PASSWORD", short, true, true},
		{"KUBERNETES_SERVICE_HOST", long, false, false}, {"KUBERNETES_TOKEN", long, true, true},
		{"PATH", long, false, false}, {"HOME", long, false, false}, {"HOSTNAME", long, false, false}, {"KUBE_NAMESPACE", long, false, false},
		{"CAPTF_IMAGE", long, false, false}, {"DB_PORT", "tcp://10.96.100.7:5432", false, false},
		{"GOOGLE_PROJECT", long, false, false}, {"OS_PROJECT_NAME", long, false, false}, {"ARM_SUBSCRIPTION_ID", long, false, false},
		{"OS_REGION_NAME", long, false, false}, {"GOOGLE_ZONE", long, false, false}, {"PROJECT_URL", long, true, false}, {"TOKEN_OF_PROJECT", long, true, true},
	} {
		for dialect, want := range map[result.Dialect]bool{result.CAPTF: row.inCAPTF, result.Native: row.native} {
			r := newPlainRun(t)
			r.environ = []string{row.name + "=" + row.value}
			r.options.Dialect, r.options.DryRun = dialect, true
			if got := r.ends(result.ExitDone).steps.Console.Secrets.String(row.value); (got != row.value) != want {
				t.Errorf("dialect %q: %s=%s is shown as %s", dialect, row.name, row.value, got)
			}
		}
	}
}

func TestOnlyCAPTFsDialectShowsShortLinesOfBootstrapData(t *testing.T) {
	data := base64.StdEncoding.EncodeToString([]byte("then\n  0123456789abcde\n  join 0123456789a\ntoken: wxyz\n"))
	text := "authentication, 0123456789abcde, join 0123456789a, wxyz, else, " + data
	for dialect, want := range map[result.Dialect]string{
		result.CAPTF:  "authentication, 0123456789abcde, (sensitive), (sensitive), (sensitive), (sensitive)",
		result.Native: "au(sensitive)tication, (sensitive), (sensitive), (sensitive), (sensitive), (sensitive)",
	} {
		r := newPlainRun(t)
		r.write("src/main.tf", "variable \"bootstrap_data\" { sensitive = true }\nvariable \"other\" { sensitive = true }\n")
		r.write("src/terraform.tfvars.json", fmt.Sprintf(`{"bootstrap_data": %q, "other": "else\nfi"}`, data))
		r.options.Dialect, r.options.DryRun = dialect, true
		if got := r.ends(result.ExitDone).steps.Console.Secrets.String(text); got != want {
			t.Errorf("dialect %q: got %s", dialect, got)
		}
	}
}
