package input

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// logins has the file with which a provider logs in, and patterns for the variables and the arguments that give it
// another login. Without any of them, the provider takes the identity of the machine.
var logins = map[string]struct{ file, variables, arguments string }{
	"aws":     {"~/.aws/credentials", `AWS_ACCESS_KEY_ID|AWS_SHARED_CREDENTIALS_FILE|AWS_WEB_IDENTITY_TOKEN_FILE`, `access_key|shared_credentials_files?`},
	"azurerm": {"~/.azure/*token*", `ARM_CLIENT_ID|ARM_USE_\w+|AZURE_CONFIG_DIR`, `client_id|use_msi|use_oidc`},
	"google":  {"~/.config/gcloud/application_default_credentials.json", `GOOGLE_\w*CREDENTIALS|GOOGLE_OAUTH_ACCESS_TOKEN`, `credentials|access_token`},
}

// inProviderBlock matches a provider block up to any place in it: its first line, and lines that are indented or empty.
const inProviderBlock = `(?m)^provider\s.*(\n([ \t\r].*)?)*`

// CheckLogin returns an error if a provider would miss its login in the real home directory. Call it after
// [Root.InspectModules].
func (r *Root) CheckLogin() error {
	for _, source := range r.dir.Providers() {
		login, isKnown := logins[strings.TrimSuffix(filepath.Base(source), "-beta")]
		if !isKnown || !r.onlyRealHome(exists, login.file) {
			continue
		}
		variable := regexp.MustCompile(`^(` + login.variables + `)=.`)
		argument := regexp.MustCompile(inProviderBlock + `\b(` + login.arguments + `)\s*=`)
		if !slices.ContainsFunc(r.runtime.Env.Vars, variable.MatchString) && !r.Mentions(argument) {
			return failure.Usagef("the runtime gets another HOME, without %s, so a provider could work in another account: "+
				"give --pass-env HOME"+passenv.InWorkspace+" and read a plan first, or set HOME to an empty folder to keep the pod's login", login.file)
		}
	}
	return nil
}
