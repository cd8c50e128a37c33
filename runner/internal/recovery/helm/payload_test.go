package helm

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// release returns the JSON of a revision of the release in [ownUpgrade].
func release(number int, status, description, values string) []byte {
	return fmt.Appendf(nil, `{"chart":{"metadata":{"name":"shop","version":"2.0.0"}},"config":%s,"hooks":[{"events":["test"]}],`+
		`"info":{"deleted":"","description":%q,"first_deployed":"1970-01-01T01:00:01.5+01:00","last_deployed":"2027-01-15T08:00:01Z","status":%q},`+
		`"name":"a","namespace":"n","version":%d}`, values, description, status, number)
}

func TestMarkingAsFailedKeepsAllElse(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		text, _ := json.Marshal(string([]rune{random.Int32N(128), random.Int32N(0xd000)}))
		values := fmt.Sprintf(`{"status":"pending-upgrade","large":%d,"text":%s}`, random.Uint64(), text)
		marked, err := markFailed(pack(release(5, "pending-upgrade", "Preparing upgrade", values)))
		want := release(5, "failed", "The upgrade was interrupted, and captf-runner repeats it", values)
		if diff := cmp.Diff(string(want), string(unpack(marked))); err != nil || diff != "" {
			t.Fatalf("%v (-want +got):\n%s", err, diff)
		}
	}
}

func TestDamagedPayloadIsNeverMisread(t *testing.T) {
	u, _ := ownUpgrade()
	whole := pack(release(5, "pending-upgrade", "", "{}"))
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		damaged := slices.Clone(whole[:len(whole)-random.IntN(2)*random.IntN(len(whole))])
		damaged[random.IntN(len(damaged))] = byte(random.IntN(128))
		got, err := decode(damaged)
		if !errors.Is(err, errFormat) && got.HelmRelease != u.Release {
			t.Fatalf("%s: got %+v, %v", damaged, got, err)
		}
	}
}
