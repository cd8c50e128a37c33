package address

import (
	"regexp"
	"slices"
	"sync"
)

// step matches a name in an address, with its instance key if it has one.
var step = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`([^.\[]+)(\[(?:"(?:[^"\\]|\\.)*"|\d+)\])?`) })

// Keys returns the instance keys in an address, with their brackets, from the outermost module inwards.
func Keys(address string) (keys []string) {
	for _, m := range step().FindAllStringSubmatch(address, -1) {
		if m[2] != "" {
			keys = append(keys, m[2])
		}
	}
	return keys
}

// ShareKeys reports whether two addresses have the same instance keys, from the outermost module inwards. If one
// address has more keys than the other, its further keys are ignored.
func ShareKeys(one, other string) bool {
	a := Keys(one)
	b := Keys(other)
	n := min(len(a), len(b))
	return slices.Equal(a[:n], b[:n])
}

// InOtherModuleInstance reports whether two different resources lie in different instances of one module.
func InOtherModuleInstance(one, other string) bool {
	a := step().FindAllStringSubmatch(one, -1)
	b := step().FindAllStringSubmatch(other, -1)
	for i := 0; i < min(len(a), len(b)) && a[i][1] == b[i][1]; i++ {
		if a[i][2] != b[i][2] {
			return true
		}
	}
	return false
}
