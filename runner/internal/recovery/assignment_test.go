package recovery

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Whichever creates the cloud has accepted, in whatever order, an object gets its own address, that of an
// equal resource, or none. It always gets one if all were accepted, and none spells out a default.
func TestNoObjectGetsAnotherAddress(t *testing.T) {
	random := rand.New(rand.NewPCG(43, 4))
	for trial := range 500 {
		spellsOut := trial%2 == 0
		var resources []resource
		var receipts []attributes
		cloud := map[string]attributes{}
		for i := range 2 + random.IntN(4) {
			arguments := attributes{"user_data": strconv.Itoa(random.IntN(3))}
			if random.IntN(2) == 0 {
				arguments["tags.Backup"] = "daily"
			}
			if spellsOut && random.IntN(2) == 0 {
				arguments["tenancy"] = "default"
			}
			resources = append(resources, resource{fmt.Sprintf("aws_instance.a[%d]", i), arguments, cloud})
			if random.IntN(5) > 0 {
				id := fmt.Sprint("i-", i)
				cloud[id] = with(arguments, "id", id, "tenancy", "default", "owner", fmt.Sprint(arguments))
				receipts = slices.Insert(receipts, random.IntN(len(receipts)+1), attributes{"id": id})
			}
		}
		owners := recoverByReceipts(resources, receipts, nil, "same")
		for i, owner := range owners {
			mayLack := (len(receipts) < len(resources) || spellsOut) && (owner == "" || owner == "stop")
			if owner != fmt.Sprint(resources[i].arguments) && !mayLack {
				t.Fatalf("%v with %v: %q", resources, receipts, owners)
			}
		}
	}
}

func TestAPersonChoosesAmongEqualAssignments(t *testing.T) {
	small := attributes{"size": "1"}
	cloud := map[string]attributes{"v-1": with(small, "id", "v-1", "owner", "us"), "v-2": with(small, "id", "v-2", "owner", "us")}
	plain := resource{"aws_ebs_volume.a", small, cloud}
	both := []attributes{{"id": "v-1"}, {"id": "v-2"}}
	for name, tt := range map[string]struct {
		others []resource
		want   []string
	}{
		"interchangeable":            {[]resource{{"aws_ebs_volume.b", small, cloud}}, []string{"us", "us"}},
		"no object shows the value":  {[]resource{{"aws_ebs_volume.b", with(small, "secret", "x"), cloud}}, []string{"stop", "stop"}},
		"no plan shows the other":    {[]resource{{"aws_ebs_volume.b", nil, nil}}, []string{"stop", "stop"}},
		"more receipts than creates": {nil, []string{"stop"}},
	} {
		if diff := cmp.Diff(tt.want, recoverByReceipts(append(tt.others, plain), both, nil, "same")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
