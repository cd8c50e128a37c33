package kubetest

import (
	"runtime"
	"testing"
)

// Without reservations, about ten of these addresses would come twice.
func TestNoAddressIsGivenTwice(t *testing.T) {
	given := map[string]bool{}
	for i := range 500 {
		if i%100 == 0 {
			runtime.GC()
		}
		address := FreeAddress(t)
		if given[address] {
			t.Fatalf("%s was given twice, before its server could listen", address)
		}
		given[address] = true
	}
}
