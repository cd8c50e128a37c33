//go:build !linux

package proc

import "syscall"

// SignalAtEnd does nothing on this system.
func SignalAtEnd(uintptr, int, syscall.Signal) {}

// StartedAs is unknown on this system.
func StartedAs() string { return "" }
