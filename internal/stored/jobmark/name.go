package jobmark

import "github.com/captf/captf-runner/internal/text/lazyregexp"

var launchedName = lazyregexp.New(`^captf-[a-z0-9.-]+-a[0-9]+-[0-9a-f]{6}$`)

// IsLaunched reports whether name has the form of the names that launchers give their Jobs. It does not check the
// stack.
func IsLaunched(name string) bool { return launchedName().MatchString(name) }
