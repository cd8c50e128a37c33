//go:build !linux

package filetest

// AsNobody calls a function as the present user, who must not be root.
func AsNobody(look func()) { look() }
