//go:build !linux

package filetest

// AsNobody runs look as the present user, who must not be root.
func AsNobody(look func()) { look() }
