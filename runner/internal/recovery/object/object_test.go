package object

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// randomValue returns JSON, and notes its leaves in want.
func randomValue(random *rand.Rand, path string, depth int, want Attributes) string {
	var parts []string
	switch kind := random.IntN(6); {
	case depth == 0 || kind == 0 && depth < 4:
		for i := range random.IntN(4) {
			key := "k" + strconv.Itoa(i)
			parts = append(parts, `"`+key+`" : `+randomValue(random, strings.TrimPrefix(path+"."+key, "."), depth+1, want))
		}
		return "{ " + strings.Join(parts, ",\n") + "}"
	case kind == 1 && depth < 4:
		for i := range random.IntN(4) {
			parts = append(parts, randomValue(random, path+"."+strconv.Itoa(i), depth+1, want))
		}
		return "[" + strings.Join(parts, ", ") + " ]"
	case kind == 2:
		return []string{"null", `""`}[random.IntN(2)]
	case kind == 3:
		want[path] = []string{"false", "true", "0", "12345678901234567890.5"}[random.IntN(4)]
		return want[path]
	}
	want[path] = []string{"null", `"{[`, "é\n", "a.b"}[random.IntN(4)]
	text, _ := json.Marshal(want[path])
	return string(text)
}

func TestAttributesHaveEveryLeaf(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var got Attributes
		want := Attributes{}
		text := randomValue(random, "", 0, want)
		if err := json.Unmarshal([]byte(text), &got); err != nil || !maps.Equal(got, want) {
			t.Fatalf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
}

const shown = `{"planned_values": {"a": [{}, "]"]}, "resource_changes": [
	{"address": "module.m[\"k\"].aws_vm.a[0]", "type": "aws_vm", "change": {"importing": {"id": "i"}, "before": {"id": "i"},
		"after": {"name": "n", "size": 1, "vpc_id": "default", "tags": {"a": "b"}}, "after_unknown": {"subnet_id": true, "size": false}, "replace_paths": [["disk", 0, "size"]]}},
	{"address": "module.m[\"k\"].aws_vm.a[0]", "deposed": "1", "change": {}}, {"address": "aws_vm.other", "change": {}}],
	"configuration": {"provider_config": {"p": {"name": "aws", "alias": "west", "module_address": "module.m"}}, "root_module": {"module_calls": {"m": {"module": {
		"resources": [{"address": "aws_vm.a", "provider_config_key": "p", "expressions": {"name": {}, "size": {}, "tags": {}, "subnet_id": {}, "disk": []}, "provisioners": [{}]}]}}}}}}`

func TestReadChanges(t *testing.T) {
	const at = `module.m["k"].aws_vm.a[0]`
	changes, err := ReadChanges(strings.NewReader(shown), func(address string) bool { return address == at })
	c := changes[at]
	if err != nil || len(changes) != 1 || !c.Imports || !c.Provisioned || c.Provider.Reference() != "aws.west" || c.Provider.Module != "module.m" ||
		!slices.Equal(c.Replacing, []string{"disk.0.size"}) || c.Identified() || !maps.Equal(c.Identity(), Attributes{"name": "n", "tags.a": "b"}) {
		t.Errorf("%+v, %v", changes, err)
	}
	for cut := range len(shown) {
		if _, err := ReadChanges(strings.NewReader(shown[:cut]), func(string) bool { return false }); err == nil {
			t.Fatalf("no error for the first %d bytes", cut)
		}
	}
}

func TestParents(t *testing.T) {
	planned := Attributes{
		"name": "x", "role": "x", "bucket": "b", "cluster": "c", "subnets.0": "s1", "subnets.1": "s2", "vpc_id": "v", "tags.subnet": "s3",
		"vpc_security_group_ids.0": "g", "metadata.0.namespace": "n",
	}
	for _, tt := range []struct{ kind, parent, id, want string }{
		{"aws_thing", "aws_iam_role.a", "x", "role"},
		{"aws_thing", "module.m.aws_subnet.a[1]", "s2", "subnets.1"},
		{"kubernetes_secret", "kubernetes_namespace_v1.a", "n", "metadata.0.namespace"},
		{"aws_thing", "aws_iam_user.a", "x", ""},
		{"aws_thing", "aws_subnet.a", "s3", ""},
		{"aws_thing", "aws_security_group.a", "g", ""}, // it only refers to the group
		{"aws_thing", "aws_default_vpc.a", "v", ""},
		{"aws_thing", "aws_ecs_cluster.a", "c", ""}, // its create is an upsert
		{"aws_thing", "other_vpc.a", "v", ""},
		{"vault_thing", "aws_iam_role.a", "x", ""},
	} {
		c, parents := Change{Type: tt.kind, After: planned}, map[string]string{tt.parent: tt.id}
		if got := strings.Join(c.Parents(planned, parents), " "); got != tt.want || len(c.Parents(Attributes{}, parents)) > 0 {
			t.Errorf("%+v: %q, and want none for an object without the argument", tt, got)
		}
	}
}

func TestNames(t *testing.T) {
	for kind, want := range map[string]string{"aws_db_instance": "identifier", "aws_rds_cluster": "cluster_identifier", "aws_key_pair": "key_name", "aws_eks_node_group": "node_group_name"} {
		c := Change{Type: kind, After: Attributes{}, Configured: map[string]bool{}}
		for _, argument := range []string{"db_name", "key_name", want} {
			c.After[argument], c.Configured[argument] = argument, true
		}
		if got := c.Name(); got != want {
			t.Errorf("%s is named by %q, want %q", kind, got, want)
		}
	}
	record := Change{Type: "aws_route53_record", After: Attributes{"name": "a.test"}, Configured: map[string]bool{"name": true}}
	if !record.Match(Attributes{"name": "a.test."}).Named {
		t.Error("a final dot makes another domain")
	}
}

func TestSettingsOfAnImport(t *testing.T) {
	change, err := resourceChange{Change: []byte(`{"importing": {}, "before": {"skip_final_snapshot": true, "size": 1, "same": true},
		"after": {"skip_final_snapshot": false, "final_snapshot_identifier": "last", "size": 2, "password": "new", "same": true, "force_destroy": null}}`)}.read()
	if got, _ := json.Marshal(change.Settings); err != nil || string(got) != `{"final_snapshot_identifier":"last","skip_final_snapshot":false}` {
		t.Errorf("%s, %v", got, err)
	}
}
