//go:build !linux

package child

import "os/exec"

// dieWithParent does nothing if the kernel has no death signal. Only the test's cleanup ends the
// child then.
func dieWithParent(*exec.Cmd) {}
