package runflag

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// EmptyRule reports whether a flag's empty value is an error in a run of op, which is local if it has --local.
//
// A script or a manifest leaves a value empty when the step that was to produce it has failed. If that counted as
// unset, the run would go ahead without its approval or its targets, or on another state.
type EmptyRule func(op naming.Op, local bool) bool

// needsValue is the rule to choose in doubt.
func needsValue(naming.Op, bool) bool { return true }

// mayBeEmpty is for a flag whose absence removes no safeguard. Manifests leave some of those empty, and launchers pass
// an empty --allow-deletes-hash.
func mayBeEmpty(naming.Op, bool) bool { return false }

// needsValueIn is for a flag that only protects some operations. One manifest may serve all operations, and leave the
// flag empty for the others.
func needsValueIn(ops ...naming.Op) EmptyRule {
	return func(op naming.Op, _ bool) bool { return slices.Contains(ops, op) }
}

func needsValueIfLocal(_ naming.Op, local bool) bool { return local }

func needsValueUnlessLocal(_ naming.Op, local bool) bool { return !local }
