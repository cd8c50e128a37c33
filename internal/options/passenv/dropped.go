package passenv

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// Rule says which variables a run must not go without. The zero value allows a run to drop any.
type Rule struct {
	// OnlyLimits refuses nothing but the flags that keep resources out of the operation.
	OnlyLimits bool

	op       naming.Op // empty if nothing is refused
	targeted bool
	reviewed bool
}

// RuleFor returns the rule for a run. Only an apply or a destroy can do harm. A review of its plan excuses what a plan shows.
func RuleFor(op naming.Op, scope *naming.Scope, isReviewed bool) Rule {
	if op != naming.Apply && op != naming.Destroy {
		return Rule{}
	}
	return Rule{op: op, targeted: scope.Targeted(), reviewed: isReviewed}
}

// IsStrict reports whether the run goes on only if all that it drops is harmless.
func (r Rule) IsStrict() bool { return r.op != "" && !r.OnlyLimits && !r.reviewed }

// Use says what a root would have taken from the environment.
type Use struct {
	// NeedsValue reports whether the root may have a variable of this name that nothing else sets.
	NeedsValue func(variable string) bool
	Backend    string   // its type
	Settings   []string // the keys of the backend's settings that have a value
}

// backendVariable gives a backend a setting, unless one of the settings in overriddenBy has a value.
type backendVariable struct {
	backend, setting string
	overriddenBy     []string
}

// backendVariables has those without which a backend works all the same, but in another cluster, or without taking or releasing its lock.
var backendVariables = map[string]backendVariable{
	"KUBE_CONFIG_PATH":       {"kubernetes", "config_path", []string{"config_paths", "in_cluster_config", "host"}},
	"KUBE_CONFIG_PATHS":      {"kubernetes", "config_paths", []string{"config_path", "in_cluster_config", "host"}},
	"KUBE_CTX":               {"kubernetes", "config_context", []string{"in_cluster_config", "host"}},
	"KUBE_CTX_CLUSTER":       {"kubernetes", "config_context_cluster", []string{"in_cluster_config", "host"}},
	"KUBE_HOST":              {"kubernetes", "host", []string{"in_cluster_config"}},
	"TF_HTTP_LOCK_ADDRESS":   {"http", "lock_address", nil},
	"TF_HTTP_UNLOCK_ADDRESS": {"http", "unlock_address", nil},
	"TF_HTTP_UNLOCK_METHOD":  {"http", "unlock_method", nil},
}

func (v backendVariable) mattersTo(use Use) bool {
	isSet := func(key string) bool { return key == v.setting || slices.Contains(v.overriddenBy, key) }
	return v.backend == use.Backend && !slices.ContainsFunc(use.Settings, isSet)
}

// Check returns an error if the run would do something else than the bare runtime does with the dropped variables. The
// error names a variable, and has no value.
func (r Rule) Check(dropped map[string]string, use Use) error {
	if err := r.CheckCLIArgs(func(name string) string { return dropped[name] }); err != nil || r.op == "" || r.OnlyLimits {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(dropped)) {
		variable, isVariable := strings.CutPrefix(name, VariablePrefix)
		forBackend, isForBackend := backendVariables[name]
		showsInPlan := name != "TF_ENCRYPTION" && forBackend.backend != "http" // no plan shows how its state is stored or locked
		switch {
		case r.reviewed && showsInPlan:
		case isVariable && use.NeedsValue(variable): // an empty value counts too
			return fmt.Errorf("%s is set, but the runtime does not get it, so the %s would use the variable's default, which may destroy resources: "+
				"give --pass-env '%s*' and plan first, or unset the variable", name, r.op, VariablePrefix)
		case dropped[name] == "":
		case name == "TF_ENCRYPTION":
			return fmt.Errorf("%s is set, but the runtime does not get it, so the state would not be encrypted as it says: "+
				"give --pass-env %[1]s and plan first, or unset the variable", name)
		case isForBackend && forBackend.mattersTo(use):
			return fmt.Errorf("%s is set, but backend %q does not get it, so the %s would not use the same state and lock as the runtime alone: "+
				"give the value as --backend-config %s=VALUE and plan first, or unset the variable", name, use.Backend, r.op, forBackend.setting)
		}
	}
	return nil
}
