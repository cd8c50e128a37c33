package jobmark

import "github.com/captf/captf-runner/internal/text/lazyregexp"

var launchedName = lazyregexp.New(`^captf-[a-z0-9.-]+-a[0-9]+-[0-9a-f]{6}$`)

// IsLaunched reports whether a Job's name has the form that launchers give, for whichever stack.
func IsLaunched(name string) bool { return launchedName().MatchString(name) }
