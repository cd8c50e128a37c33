package plan

import (
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"
)

func randomValue(random *rand.Rand, depth int) any {
	list, object := []any{}, map[string]any{}
	for range random.IntN(3) * min(depth, 1) {
		list = append(list, randomValue(random, depth-1))
		object[strconv.Itoa(random.IntN(3))] = randomValue(random, depth-1)
	}
	return []any{nil, "a", list, object, object}[random.IntN(5)]
}

// Whatever a delta leaves out, two updates of one object have the same one only if they end alike.
func TestDeltaTellsUpdatesApart(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		before, one, other := randomValue(random, 2), randomValue(random, 2), randomValue(random, 2)
		update := func(after any, version string) map[string]any {
			return delta(&tfjson.Change{
				Actions: tfjson.Actions{tfjson.ActionUpdate},
				Before:  map[string]any{"value": before, "meta": []any{version}}, After: map[string]any{"value": after, "meta": []any{version}},
			})
		}
		if reflect.DeepEqual(update(one, "1"), update(other, "2")) != reflect.DeepEqual(one, other) {
			t.Fatalf("from %#v to %#v and to %#v", before, one, other)
		}
	}
}

// Approvals are stored, so the hash must never change.
func TestHashOfChangesIsAsStored(t *testing.T) {
	const changes = "p2:93d673a2609b1431ef56f9725d360a922badf45eedea1f7dc7f26e5d7fb6dd39"
	for _, name := range []string{"tofu-mixed", "terraform-mixed"} {
		p := load(t, name)
		if got, err := HashChanges(p, testKey); got != changes {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}
