//go:build integration

package report

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestSecretInLongLine has a runtime print a secret in lines that are too long to be kept whole,
// also right where they are cut. No part of it may be shown.
func TestSecretInLongLine(t *testing.T) {
	const secret = "s3cr3t-of-the-deployment-0123456789-abcdefghijklmnopqrstuvwxyz"
	for name, print := range map[string]string{
		"across the end of what is kept":   `head -c $((1048576 - 30)) /dev/zero | tr '\0' x; printenv DEPLOY_TOKEN`,
		"at the end of what was kept once": `head -c $((1048576 - 16384 - 30)) /dev/zero | tr '\0' x; printenv DEPLOY_TOKEN | tr -d '\n'; head -c 50000 /dev/zero | tr '\0' x; echo`,
		"nothing else, to the cut":         `while :; do printf '%s' "$DEPLOY_TOKEN"; done | head -c 1100000; echo`,
		"again and again":                  `for i in $(seq 20000); do printf '%s ' "$DEPLOY_TOKEN"; done; echo`,
		"in an event":                      `printf '{"@message":"'; head -c 900000 /dev/zero | tr '\0' x; printf '%s"}\n' "$DEPLOY_TOKEN"`,
		"in an event that is cut":          `printf '{"@message":"'; head -c $((1048576 - 40)) /dev/zero | tr '\0' x; printf '%s"}\n' "$DEPLOY_TOKEN"`,
		"without an end":                   `printf 'x %s' "$DEPLOY_TOKEN"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.Played(t, "apply) "+print+"; exit 1 ;;")
			f.Env = append(f.Env, "DEPLOY_TOKEN="+secret)
			o := f.Must(t, result.ExitFailed, "apply")
			if i := strings.Index(o.String(), secret[:8]); i >= 0 {
				t.Errorf("a part of the secret is shown: …%.200s…", o.String()[max(0, i-50):])
			}
			if !strings.Contains(o.Stdout, "(sensitive)") && !strings.Contains(o.Stdout, "cut") {
				t.Errorf("nothing was hidden or cut: this test looks for nothing\n%.2000s", o.Stdout)
			}
			if len(o.Stdout) > 64<<10 {
				t.Errorf("the log has %d bytes", len(o.Stdout))
			}
		})
	}
}

// TestBackendPasswordIsHidden has a child print the password of its state server, which is only in
// its environment: the log must not show it.
func TestBackendPasswordIsHidden(t *testing.T) {
	for name, newBackend := range map[string]func(*testing.T, *harness.Fixture) harness.Backend{"local": harness.NewLocal, "http": harness.NewHTTP} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], newBackend)
			f.Stub(t, `[ "$1" = apply ] && printf 'it is %s\n' "$TF_HTTP_PASSWORD" >&2
exec "$REAL" "$@"
`)
			if o := f.Must(t, 0, "apply"); !strings.Contains(o.Stdout, "it is (sensitive)\n") {
				t.Errorf("the password is printed, or nothing is\n%s", o)
			}
		})
	}
}
