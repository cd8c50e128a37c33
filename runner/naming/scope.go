package naming

import (
	"errors"
	"fmt"
	"slices"
)

// Scope changes what one operation covers. The zero value leaves it as it is.
type Scope struct {
	// Targets limits the operation to these addresses, as the runtime's -target does.
	Targets []string `json:"targets,omitempty"`
	// Replace has the addresses of resources to replace although they have not changed.
	Replace []string `json:"replace,omitempty"`
	// SkipRefresh plans from the state, without reading the real resources.
	SkipRefresh bool `json:"skipRefresh,omitempty"`
	// Destroy makes a plan show what a destroy would do.
	Destroy bool `json:"destroy,omitempty"`
	// Command has the arguments of the runtime for exec, such as state, rm and an address.
	Command []string `json:"command,omitempty"`
}

// Targeted reports whether the operation leaves resources out. s may be nil.
func (s *Scope) Targeted() bool { return s != nil && len(s.Targets) > 0 }

// Validate returns an error, which names the flag, if op cannot have this scope. s may be nil.
func (s *Scope) Validate(op Op) error {
	switch {
	case s == nil:
	case slices.Contains(s.Targets, "") || slices.Contains(s.Replace, ""):
		return errors.New("--target or --replace is empty: give an address, such as module.network")
	case s.Targeted() && op == Restore:
		return errors.New("--target does not work with restore, which replaces the whole state")
	case len(s.Command) > 0 && op != Exec:
		return fmt.Errorf("a command after -- works with exec, not %s", op)
	case s.Targeted() && op == Exec:
		return errors.New("--target does not work with exec, whose command names its addresses")
	case s.Destroy && op != Plan:
		return fmt.Errorf("--destroy works with plan, not %s: the operation destroy carries such a plan out", op)
	case s.Destroy && len(s.Replace) > 0:
		return errors.New("--destroy and --replace cannot be combined: a destroy creates nothing")
	case len(s.Replace) > 0 && op != Apply && op != Plan:
		return fmt.Errorf("--replace works with apply and plan, not %s", op)
	case s.SkipRefresh && op != Apply && op != Plan && op != Destroy:
		return fmt.Errorf("--refresh=false works with apply, plan and destroy, not %s", op)
	}
	return nil
}
