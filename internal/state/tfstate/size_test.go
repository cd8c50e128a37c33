package tfstate

import (
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestSizeWarningAllowsForALooserRuntime(t *testing.T) {
	for size, want := range map[int]string{
		600_000:   "",
		700_000:   "fills 89 % of a Secret, and neither",
		900_000:   "fills 86 % of a Secret, and OpenTofu 1.13 and later cannot save it",
		1_100_000: "", // it is split already
	} {
		random := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(random)
		got := SizeWarning(Compress(base64.StdEncoding.AppendEncode(nil, random)))
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%d bytes: got %q, want %q", size, got, want)
		}
	}
}
