package request

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// withoutRecord is the last suggestion in an error about something that the record of the last apply lacks.
const withoutRecord = "do without the record with --keep-root=false, and then repeat all flags of that apply: " +
	"without its --env-from-secret and --service-account, the run may work in another account"

// accessWarning returns a warning if the run may lack credentials or settings that the last apply had, and otherwise
// "". last is nil if the record of that apply does not say which it had.
func (in inputs) accessWarning(last *launch.Access) string {
	switch {
	case last == nil && len(in.EnvFrom) == 0 && in.ServiceAccount == "":
		return "warning: the record of the last apply does not say which credentials it had, so this run has only the credentials of the ServiceAccount " +
			launch.DefaultServiceAccount + " and of its node, which may belong to another account: if that apply had --env-from-secret or --service-account, give them again"
	case len(in.omittedFlags(last)) > 0:
		return "warning: the last apply had a " + strings.Join(in.omittedFlags(last), " and a ") + ", which this run does not repeat"
	}
	return ""
}

// omittedFlags returns which of --job-patch and --cli-config the run lacks: the last apply had the flag, its content
// was not recorded, and this command line does not give it again.
func (in inputs) omittedFlags(last *launch.Access) (flags []string) {
	if last == nil {
		return nil
	}
	if last.PatchOmitted && in.Patch == nil {
		flags = append(flags, "--job-patch")
	}
	if last.CLIConfigOmitted && in.CLIConfig == "" {
		flags = append(flags, "--cli-config")
	}
	return flags
}

// takeAccess copies from the last apply the credentials and pod settings that the command line leaves out, and returns
// the flags that it has filled in. Without the credentials, a run would use the identity of its node. That may belong
// to another cloud account, where the run would find none of the resources.
func (in *inputs) takeAccess(last *launch.Access, d launch.Desired) (taken []string, err error) {
	if last == nil {
		return nil, nil
	}
	if last.PatchOmitted && in.Patch == nil && (repeats(d) || d.Op == naming.Apply) {
		return nil, cmdline.Usagef("the last apply had a --job-patch that is not recorded, because it sets variables or is large: " +
			"give it again, or a file with {} to go without it, or " + withoutRecord)
	}
	take := func(flag string, lacking, recorded bool, set func()) {
		if lacking && recorded {
			set()
			taken = append(taken, flag)
		}
	}
	take("--service-account "+last.ServiceAccount, in.ServiceAccount == "", last.ServiceAccount != launch.DefaultServiceAccount, func() { in.ServiceAccount = last.ServiceAccount })
	take("--env-from-secret", len(in.EnvFrom) == 0, len(last.EnvFrom) > 0, func() { in.EnvFrom = last.EnvFrom })
	passed := in.stillPassed(last, d)
	take("--pass-env", true, len(passed) > 0, func() { in.PassEnv = slices.Concat(in.PassEnv, passed) })
	take("--job-patch", in.Patch == nil, last.Patch != nil, func() { in.Patch = last.Patch })
	take("--memory", in.Resources.Limits == nil, last.Resources.Limits != nil, func() { in.Resources.Limits = last.Resources.Limits })
	take("--cpu", in.Resources.Requests == nil, last.Resources.Requests != nil, func() { in.Resources.Requests = last.Resources.Requests })
	take("--provider-cache", in.ProviderCache == "", last.ProviderCache != "", func() { in.ProviderCache = last.ProviderCache })
	take("--spot", !in.namesSpot, last.Spot, func() { in.Spot = true })
	take("--grace "+last.Grace.String(), in.Spot && in.Grace == 0, last.Grace != 0, func() { in.Grace = last.Grace })
	if !in.namesRoot() && repeats(d) {
		in.OwnBackend = last.OwnBackend
	}
	take("--backend-config", in.OwnBackend && (in.BackendConfig == nil || in.addsBackendConfig), last.BackendConfig != nil, func() {
		in.BackendConfig = overridden(last.BackendConfig, in.BackendConfig)
	})
	take("--workspace "+last.Workspace, in.OwnBackend && in.Workspace == "", last.Workspace != "", func() { in.Workspace = last.Workspace })
	return taken, nil
}

// stillPassed returns the --pass-env patterns of the last apply that this run repeats.
//
// If the run has all --env-from-secret Secrets of that apply, it repeats every pattern. With other Secrets, a plan or
// an apply repeats only exact TF_VAR_ names, so that the runner stops if such a variable has no value, and other
// operations repeat none. A pattern on the command line replaces the recorded patterns that it matches.
func (in inputs) stillPassed(last *launch.Access, d launch.Desired) []string {
	lacks := func(source corev1.EnvFromSource) bool {
		return !slices.ContainsFunc(in.EnvFrom, func(given corev1.EnvFromSource) bool { return equality.Semantic.DeepEqual(given, source) })
	}
	sameSecrets := len(last.EnvFrom) > 0 && !slices.ContainsFunc(last.EnvFrom, lacks)
	// For a drift check, a destroy or the like, repeat no pattern. If a variable then has no value,
	// [inputs.checkOmitted] demands it before a Job exists.
	if !sameSecrets && repeats(d) {
		return nil
	}
	var kept []string
	for _, pattern := range last.PassEnv {
		namesVariable := strings.HasPrefix(pattern, passenv.VariablePrefix) && !strings.HasSuffix(pattern, "*")
		replaced := slices.ContainsFunc(in.PassEnv, func(given string) bool { return passenv.Match(given, pattern) })
		if (sameSecrets || namesVariable) && !replaced {
			kept = append(kept, pattern)
		}
	}
	return kept
}
