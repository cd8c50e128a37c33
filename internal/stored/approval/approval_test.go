package approval

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
)

// The applies fill the record several times.
func TestNoHashIsGivenTwice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var record Ledger
	given := map[string]bool{}
	for n := range 3 * maxUsed {
		content := fmt.Sprintf("p3:%x", sha256.Sum256([]byte{byte(random.IntN(40))}))
		hash := record.Unused(content)
		if given[hash] || (n == 0 && hash != content) {
			t.Fatalf("apply %d has the hash %s", n, hash)
		}
		given[hash] = true
		record.Begin(Apply{Hashes: []string{hash}})
	}
	if len(record.Used) > maxUsed {
		t.Errorf("the record has %d hashes", len(record.Used))
	}
}

// A damaged record that passed for a smaller one would revive approvals.
func TestDamageIsNoticed(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	record := Ledger{Used: []string{"0123456789abcdef"}, Last: &Apply{EndedBy: "a cancel"}}
	for range 500 {
		data := Encode(record)
		data[random.IntN(len(data))] ^= 1 << random.IntN(8)
		got, err := Decode[Ledger](data[:len(data)-random.IntN(2)])
		if !errors.Is(err, ErrUnreadable) && !reflect.DeepEqual(got, record) {
			t.Fatalf("got %+v, %v", got, err)
		}
	}
}
