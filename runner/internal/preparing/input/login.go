package input

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// login describes a folder of a home directory that has credentials.
type login struct {
	folder  string
	readers []string // the other providers and backends that read the folder
	// providers take the identity of the machine if they miss the files, and none of the settings in others logs them in.
	providers []string
	files     []loginFile
	others    settings
}

// settings names environment variables, and arguments of a provider's block.
type settings struct{ variables, arguments []string }

type loginFile struct {
	path        string
	below       string   // the pattern for the files with the login, if path is a folder
	namedBy     settings // these give other paths in its place
	hasProfiles bool     // it is AWS's file of settings, which need not have a login
}

var logins = []login{
	{
		folder: "~/.aws", readers: []string{"s3"}, providers: []string{"aws", "awscc"},
		files: []loginFile{
			{path: "~/.aws/credentials", namedBy: settings{[]string{"AWS_SHARED_CREDENTIALS_FILE"}, []string{"shared_credentials_files", "shared_credentials_file"}}},
			{path: "~/.aws/config", namedBy: settings{[]string{"AWS_CONFIG_FILE"}, []string{"shared_config_files"}}, hasProfiles: true},
		},
		others: settings{[]string{"AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE"}, []string{"access_key", "assume_role_with_web_identity"}},
	},
	{
		folder: "~/.azure", readers: []string{"azapi", "azuread"}, providers: []string{"azurerm"},
		files: []loginFile{{path: "~/.azure", below: "/*token*", namedBy: settings{variables: []string{"AZURE_CONFIG_DIR"}}}},
		others: settings{
			[]string{"ARM_CLIENT_ID", "ARM_CLIENT_ID_FILE_PATH", "ARM_USE_MSI", "ARM_USE_OIDC", "ARM_USE_AKS_WORKLOAD_IDENTITY"},
			[]string{"client_id", "client_id_file_path", "use_msi", "use_oidc", "use_aks_workload_identity"},
		},
	},
	{
		folder: "~/.config/gcloud", readers: []string{"gcs"}, providers: []string{"google", "google-beta"},
		files: []loginFile{{path: "~/.config/gcloud/application_default_credentials.json", namedBy: settings{variables: []string{"GOOGLE_APPLICATION_CREDENTIALS"}}}},
		others: settings{
			[]string{"GOOGLE_CREDENTIALS", "GOOGLE_CLOUD_KEYFILE_JSON", "GCLOUD_KEYFILE_JSON", "GOOGLE_OAUTH_ACCESS_TOKEN"},
			[]string{"credentials", "access_token", "external_credentials"},
		},
	},
	{folder: "~/.kube", readers: kubeProviders},
	{folder: "~/.oci", readers: []string{"oci"}},
}

// CheckLogin returns an error if a provider would miss its login in the real home directory. Call it after
// [Root.InspectModules].
func (r *Root) CheckLogin() error {
	for _, source := range r.dir.Providers() {
		kind := filepath.Base(source)
		i := slices.IndexFunc(logins, func(l login) bool { return slices.Contains(l.providers, kind) })
		if i < 0 || !r.onlyRealHome(exists, logins[i].folder) {
			continue
		}
		for _, provider := range inEffect(r.facts().Providers, kind) {
			if file := r.missedLogin(logins[i], provider); file != "" {
				return failure.Usagef("the runtime gets another HOME, without %s, so a provider could work in another account: "+
					"give --pass-env HOME"+passenv.InWorkspace+" and read a plan first, or set HOME to an empty folder to keep the pod's login", file)
			}
		}
	}
	return nil
}

// inEffect returns the configurations of one type of provider that resources use. If none does, only the state has such
// resources, and those may have any.
func inEffect(all []*usage.Provider, kind string) []*usage.Provider {
	declared := slices.DeleteFunc(slices.Clone(all), func(p *usage.Provider) bool { return p.Type != kind })
	used := slices.DeleteFunc(slices.Clone(declared), func(p *usage.Provider) bool { return !p.IsUsed })
	switch {
	case len(used) > 0:
		return used
	case len(declared) > 0:
		return declared
	}
	return []*usage.Provider{{}}
}

// missedLogin returns the file in the real home directory with which a provider would log in, or "".
func (r *Root) missedLogin(l login, p *usage.Provider) string {
	if len(r.valuesOf(l.others, p)) > 0 {
		return ""
	}
	profile := append(r.valuesOf(settings{[]string{"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}, []string{"profile"}}, p), "default")[0]
	for _, file := range l.files {
		hasLogin := exists
		if file.hasProfiles {
			hasLogin = func(path string) bool {
				text, _ := textfile.ReadFile(path, maxInput) // the provider could not read it either
				return profileLogsIn(string(text), profile)
			}
		}
		paths := r.valuesOf(file.namedBy, p)
		if len(paths) == 0 {
			paths = []string{file.path}
		}
		for _, path := range paths {
			path = strings.NewReplacer("${HOME}", "~", "$HOME", "~", unknownValue, file.path).Replace(path) + file.below
			if strings.HasPrefix(path, "~/") && r.onlyRealHome(hasLogin, path) {
				return path
			}
		}
	}
	return ""
}

// unknownValue stands for an argument whose value only the runtime can compute.
const unknownValue = "\x00"

// valuesOf returns the values of the first of some settings that is in effect for a provider. A value that is null, empty
// or false does not count.
func (r *Root) valuesOf(s settings, p *usage.Provider) (values []string) {
	for _, name := range s.arguments {
		argument, isGiven := p.Arguments[name]
		if !isGiven {
			continue
		}
		for _, value := range cty.DeepValues(argument) {
			switch {
			case !value.IsKnown():
				values = append(values, unknownValue)
			case value.IsNull():
			case value.RawEquals(cty.True), value.Type() == cty.Number:
				values = append(values, "true")
			case value.Type() == cty.String && isOn(value.AsString()):
				values = append(values, value.AsString())
			}
		}
		if len(values) > 0 {
			return values
		}
	}
	for _, name := range s.variables {
		if value := Getenv(r.runtime.Env.Vars, name); isOn(value) {
			return []string{value}
		}
	}
	return nil
}

func isOn(value string) bool {
	return !slices.Contains([]string{"", "0", "false"}, strings.ToLower(value))
}

// awsLogins has the keys by which a profile logs in.
var awsLogins = []string{"aws_access_key_id", "credential_process", "login_session", "role_arn", "sso_account_id", "sso_session", "sso_start_url"}

// profileLogsIn reports whether a profile in the text of an ~/.aws/config has a login. An unknown profile may be any.
func profileLogsIn(config, profile string) bool {
	inProfile := false
	for line := range strings.Lines(config) {
		line = strings.TrimSpace(line)
		if header, isHeader := strings.CutPrefix(line, "["); isHeader {
			name, _, _ := strings.Cut(header, "]")
			name = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(name), "profile"))
			inProfile = strings.Trim(name, `"`) == profile || profile == unknownValue
		} else if end := strings.IndexAny(line, "=:"); inProfile && end > 0 && slices.Contains(awsLogins, strings.ToLower(strings.TrimSpace(line[:end]))) {
			return true
		}
	}
	return false
}
