package image

import "testing"

func TestPessimisticConstraintKeepsItsMajorVersion(t *testing.T) {
	for constraint, want := range map[string]Level{"~> 2": Bad, "~>2 , >= 1": Bad, "~> 3": Good, "~> 3.1": Good, ">= 2": Good} {
		need := requirement{source: "a", constraints: []string{constraint}}
		if got := need.check([]string{"3.9.0"}, "linux_amd64"); got.Level != want {
			t.Errorf("%q: %+v", constraint, got)
		}
	}
}
