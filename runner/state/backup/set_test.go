package backup

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/state/copies"
)

// A field that is added to only one of the two types, or left out of a conversion, would be lost in silence.
func TestSetHasEachFieldOfTheInnerOne(t *testing.T) {
	inner := copies.Set{
		Name: "n", Origin: copies.Rescue, Serial: 1, Lineage: "l", Digest: "d", InputsHash: "h", Owners: []string{"o"},
		Time: time.Unix(2, 0), Parts: 3, Cluster: "c", Empty: true, Forgotten: true, Size: 4,
	}
	for field, value := range reflect.ValueOf(inner).Fields() {
		if field.IsExported() && value.IsZero() {
			t.Errorf("give the field %s a value in this test", field.Name)
		}
	}
	set := setOf(inner)
	got, _ := json.Marshal(set)
	if want, _ := json.Marshal(inner); string(got) != string(want) {
		t.Errorf("the public set is %s, want %s", got, want)
	}
	set.listed = copies.Set{} // as in a set that a user has written
	if back := set.inner(); !reflect.DeepEqual(back, inner) {
		t.Errorf("the inner set is %+v, want %+v", back, inner)
	}
}
