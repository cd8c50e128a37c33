//go:build !unix

package journal

func keepOwner(string, string) {}
