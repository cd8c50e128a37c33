//go:build matrix

package cloud

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// serveIdentities gives a pod its key, and names each caller after the key with which it has signed.
func serveIdentities(w http.ResponseWriter, r *http.Request) {
	const expires = "2099-01-01T00:00:00Z"
	switch {
	case r.Method == http.MethodConnect: // as the proxy, it lets no request leave the machine
		w.WriteHeader(http.StatusForbidden)
	case r.URL.Path == "/pod":
		fmt.Fprintf(w, `{"AccessKeyId": "pod", "SecretAccessKey": "s", "Token": "t", "Expiration": %q}`, expires)
	case r.FormValue("Action") == "AssumeRole":
		fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>home</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`+
			`<SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, expires)
	default:
		key := regexp.MustCompile(`Credential=(\w+)`).FindStringSubmatch(r.Header.Get("Authorization"))[1]
		fmt.Fprintf(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>arn:aws:iam::123456789012:user/a</Arn>`+
			`<UserId>%s</UserId><Account>123456789012</Account></GetCallerIdentityResult></GetCallerIdentityResponse>`, key)
	}
}

func TestApplyIsRefusedExactlyIfTheBareRuntimeLogsInFromHome(t *testing.T) {
	const keys = "[default]\naws_access_key_id = home\naws_secret_access_key = s\n"
	for name, row := range map[string]struct{ file, text, arguments string }{
		"keys in the settings": {"config", keys, ""},
		"a process":            {"config", "[default]\ncredential_process = cat $HOME/process.json\n", ""},
		"a role":               {"config", "[default]\nrole_arn = arn:aws:iam::123456789012:role/a\ncredential_source = EcsContainer\n", ""},
		"the file by name":     {"credentials", keys, `shared_credentials_files = ["~/.aws/credentials"]`},
		"a comment":            {"credentials", keys, `# access_key = "old"`},
		"only a region":        {"config", "[default]\nregion = eu-west-1\n", ""},
		"keys in the block":    {"credentials", keys, "access_key = \"block\"\nsecret_key = \"s\""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newState(t, tools.AnyRuntime(t).Name, "")
			cloud := httptest.NewServer(http.HandlerFunc(serveIdentities))
			defer cloud.Close()
			s.Write(t, "main.tf", "\ufeff"+strings.Replace(provider, "}", row.arguments+"\nmax_retries = 1\nendpoints { sts = \""+cloud.URL+"\" }\n}", 1)+`
data "aws_caller_identity" "a" {}
output "who" { value = "as-${data.aws_caller_identity.a.user_id}" }`)
			home := filetest.Tree(t, map[string]string{".aws/" + row.file: row.text, "process.json": `{"Version": 1, "AccessKeyId": "home", "SecretAccessKey": "s"}`})
			s.Mirror, s.Backend = tools.AWS(t), harness.NewStatesrv(t, s.Fixture)
			s.Env = append(s.Env, "HOME="+home, "KUBERNETES_SERVICE_HOST=127.0.0.1", "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
				"AWS_ENDPOINT_URL="+cloud.URL, "HTTPS_PROXY="+cloud.URL, "AWS_MAX_ATTEMPTS=1", "AWS_CONTAINER_CREDENTIALS_FULL_URI="+cloud.URL+"/pod", "CHECKPOINT_DISABLE=1")
			o := s.Run(t, "apply")

			bare := exec.CommandContext(t.Context(), "sh", "-ec", `"$0" init -plugin-dir="$1" >/dev/null; exec "$0" plan -no-color`, s.Runtime.Path, s.Mirror)
			bare.Dir, bare.Env = s.Config, s.Env
			out, err := bare.CombinedOutput()
			switch who := regexp.MustCompile(`"as-\w+"`).Find(out); {
			case err != nil:
				t.Errorf("%v\n%s", err, out)
			case string(who) == `"as-home"`:
				if o.Code != result.ExitUsage || !strings.Contains(o.Raw, "--pass-env HOME") {
					t.Errorf("the apply is not refused\n%s", o)
				}
			case o.Code != 0 || !strings.Contains(string(s.Backend.State(t)), string(who)):
				t.Errorf("want an apply %s\n%s", who, o)
			}
		})
	}
}
