package tfstate

import (
	"slices"
	"testing"
)

func TestRemoveNamesakes(t *testing.T) {
	doc, err := Edit([]byte(`{"version": 4, "resources": [
		{"mode": "managed", "type": "map", "name": "a", "provider": "here", "instances": [
			{"index_key": 0, "attributes": {"id": "n"}},
			{"index_key": 1, "attributes": {"id": "n"}},
			{"index_key": 2, "attributes": {"id": "other"}},
			{"index_key": 2, "deposed": "1", "attributes": {"id": "n"}},
			{"index_key": 3, "provider": "there", "attributes": {"id": "n"}}]},
		{"mode": "managed", "type": "map", "name": "b", "provider": "there", "instances": [{"attributes": {"id": "n"}}]},
		{"mode": "data", "type": "map", "name": "c", "provider": "here", "instances": [{"attributes": {"id": "n"}}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	doc.RemoveNamesakes(map[string]bool{"map.a[0]": true}, func(kind string) string { return kind })
	objects, err := Objects(doc.After(File{}).Bytes)
	var left []string
	for _, o := range objects {
		left = append(left, o.Address+o.Deposed)
	}
	if want := []string{"map.a[0]", "map.a[2]", "map.a[3]", "map.b", "data.map.c"}; err != nil || !slices.Equal(left, want) {
		t.Errorf("it has left %v, want %v: %v", left, want, err)
	}
}
