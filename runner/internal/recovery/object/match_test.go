package object

import "testing"

func TestManifestHasItsNameInItsObject(t *testing.T) {
	planned := Change{Type: "kubernetes_manifest", After: Attributes{"manifest.metadata.name": "a"}}
	if !planned.HasName(Attributes{"object.metadata.name": "a"}) || planned.HasName(Attributes{"object.metadata.name": "b"}) {
		t.Error("want only the object a")
	}
	if planned.After = nil; planned.HasName(nil) {
		t.Error("a name that is not known fits")
	}
}

func TestOnlyTheKeyPairOfAnInstanceMayBeUnknown(t *testing.T) {
	for _, tt := range []struct {
		kind, unknown string
		want          bool
	}{{"aws_instance", "key_name", true}, {"aws_instance", "subnet_id", false}, {"aws_key_pair", "key_name", false}} {
		planned := Change{Type: tt.kind, Unknown: []string{tt.unknown}, Configured: map[string]bool{tt.unknown: true}}
		if planned.Identified() != tt.want {
			t.Errorf("want %+v", tt)
		}
	}
}
