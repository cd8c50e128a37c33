package address

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestKeysOfAnyText(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 3))
	key := func() string {
		const tricky = `a.[]"\`
		text := make([]byte, random.IntN(4))
		for i := range text {
			text[i] = tricky[random.IntN(len(tricky))]
		}
		return Key(string(text))
	}
	for range 2000 {
		one, other := key(), key()
		at := "module.m" + one + ".module.n[7].t.a" + other
		if got := Keys(at); !slices.Equal(got, []string{one, "[7]", other}) {
			t.Fatalf("%s has the keys %q", at, got)
		}
		if InOtherModuleInstance(at, "module.m"+other+".t.b") != (one != other) || InOtherModuleInstance(at, "module.x"+other+".t.b") {
			t.Fatalf("%s beside the instance %s", at, other)
		}
	}
}
