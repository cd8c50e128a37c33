package search

import (
	"io"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
)

func create(kind string, planned object.Attributes) Create {
	c := Create{Address: kind + ".a", Type: kind, After: planned, Configured: map[string]bool{}}
	for path := range planned {
		c.Configured[strings.Split(path, ".")[0]] = true
	}
	return c
}

func TestAListNeverShowsThatThereIsNothing(t *testing.T) {
	found := func(object string) string {
		return `{"list_resource_found": {"address": "list.aws_vm.captf_recovery_0", "resource_object": ` + object + `}}`
	}
	const ended = `{"list_complete": {"address": "list.aws_vm.captf_recovery_0", "total": 1}}`
	c := create("aws_vm", object.Attributes{"tags.Name": "shop", "image_id": "new"})
	for lines, candidates := range map[string]int{
		ended: 0,
		found(`{"id": "1"}`) + found(`{"id": "1"}`) + ended:                       1,
		found(`{"id": "1", "tags": {"Name": "shop"}, "image_id": "new"}`) + ended: 1,
		found(`{"id": "1", "tags": {"Name": "other"}}`) + ended:                   0,
		found(`{"id": "1", "tags": {"Name": "shop"}, "image_id": "old"}`) + ended: 0,
		found(`null`) + ended:                          0,
		found(`{"id": "1", "tags": {"Name": "shop"}}`): 0,
	} {
		answers := map[string]Answer{}
		_, err := readLists(strings.NewReader(lines), map[string]list{blockName(0): {creates: []Create{c}}}, answers)
		if got := answers[c.Address]; err != nil || len(answers) != candidates || got.Complete || len(got.Candidates) != candidates {
			t.Errorf("%s: %+v, %v; want %d candidates", lines, answers, err, candidates)
		}
	}
}

func TestOneBadLookupCostsNoOtherAnswer(t *testing.T) {
	outputs := []string{
		`{"diagnostic": {"severity": "error", "summary": "Invalid combination of arguments", "snippet": {"context": "data.aws_vm.captf_recovery_0"}}}`,
		`{"type": "apply_start", "hook": {"resource": {"addr": "data.aws_vm.captf_recovery_1[\"0\"]"}}}
		 {"type": "apply_start", "hook": {"resource": {"addr": "data.aws_vm.captf_recovery_2[\"0\"]"}}}
		 {"type": "apply_progress", "hook": {"resource": {"addr": "data.aws_vm.captf_recovery_1[\"0\"]"}}}
		 {"type": "apply_complete", "hook": {"resource": {"addr": "data.aws_vm.captf_recovery_2[\"0\"]"}}}`,
	}
	asked := map[string]Create{blockName(0): {}, blockName(1): {}, blockName(2): {}}
	err := despiteCulprits(asked, func() ([]string, error) {
		if len(outputs) == 0 {
			return nil, nil
		}
		found := readLookups(strings.NewReader(outputs[0]))
		outputs = outputs[1:]
		return found.culprits, io.ErrUnexpectedEOF
	})
	if _, kept := asked[blockName(2)]; err != nil || len(asked) != 1 || !kept {
		t.Errorf("still asked: %v, %v", asked, err)
	}
}

func TestComposedIDs(t *testing.T) {
	for _, tt := range []struct {
		kind, reported string
		planned        object.Attributes
		want           string
	}{
		{"aws_db_instance", "", object.Attributes{"identifier": "orders", "db_name": "app", "region": "west"}, "orders@west"},
		{"aws_route53_record", "", object.Attributes{"zone_id": "Z", "name": "www", "type": "A"}, "Z_www_A"},
		{"aws_apigatewayv2_route", "r", object.Attributes{"api_id": "a"}, "a/r"},
		{"aws_apigatewayv2_route", "", object.Attributes{"api_id": "a"}, ""},
		{"aws_iam_role", "x", object.Attributes{"name": "x"}, ""},
		{"aws_widget", "w", object.Attributes{"region": "west"}, "w@west"},
		{"google_project_service", "", object.Attributes{"project": "p", "service": "run.googleapis.com"}, "p/run.googleapis.com"},
		{"helm_release", "shop", object.Attributes{"name": "shop", "namespace": "n"}, "n/shop"},
	} {
		c, got := create(tt.kind, tt.planned), ""
		c.ID = tt.reported
		answers, _ := composed{}.find(t.Context(), nil, []Create{c})
		for _, found := range answers[c.Address].Candidates {
			got += found.ImportID
		}
		if got != tt.want {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}

func TestListingThatWasNotReadToItsEnd(t *testing.T) {
	c, main := create("aws_route_table", object.Attributes{"vpc_id": "v"}), object.Attributes{"id": "1", "vpc_id": "v", "associations.0.main": "true"}
	if a, answered := answerOf(c, []object.Attributes{main}, []object.Attributes{{"ids.0": "1"}}); !answered || !a.Complete || len(a.Candidates) > 0 {
		t.Errorf("only the VPC's own table: %+v, %t", a, answered)
	}
	if a, answered := answerOf(c, []object.Attributes{main}, []object.Attributes{{"ids.0": "1", "ids.1": "2"}}); answered {
		t.Errorf("one of two was read: %+v", a)
	}
}

func TestATagMakesNoObjectBuiltIn(t *testing.T) {
	ours := object.Attributes{"id": "1", "tags.default": "true"}
	if a, _ := answerOf(create("aws_vpc", ours), []object.Attributes{ours}, []object.Attributes{{"ids.0": "1"}}); len(a.Candidates) != 1 {
		t.Errorf("%+v", a)
	}
}

func TestPlannedTextStaysText(t *testing.T) {
	source := block{Attributes: map[string]attribute{"name": {Required: true}, "tags": {Optional: true, Type: []byte(`["map", "string"]`)}}}
	c := create("aws_vm", object.Attributes{"name": `${file("x")}`, "tags.%{a}": "${b}"})
	got := string(encode(lookup(schema{sources: map[string]block{"aws_vm": source}}, c, "n")))
	if !strings.Contains(got, `{"name":"$${file(\"x\")}","tags":{"%%{a}":"$${b}"}}`) {
		t.Error(got)
	}
}

func TestDefaultGroupOfAVPCIsNoCandidate(t *testing.T) {
	c := create("aws_security_group", object.Attributes{"vpc_id": "vpc-1"})
	got, _ := answerOf(c, []object.Attributes{{"id": "sg-1", "name": "default", "vpc_id": "vpc-1"}, {"id": "sg-2", "name": "web", "vpc_id": "vpc-1"}}, nil)
	if len(got.Candidates) != 1 || got.Candidates[0].ImportID != "sg-2" {
		t.Errorf("%+v", got)
	}
}

func TestListOfTagsIsNotSent(t *testing.T) {
	source := block{Attributes: map[string]attribute{"name": {Optional: true}, "tags": {Optional: true, Type: []byte(`["set", "string"]`)}}}
	args, usable := source.arguments(create("openstack_networking_port_v2", object.Attributes{"name": "node", "tags.0": "a=b"}), "tags")
	if got := string(encode(args)); !usable || got != `{"name":"node"}` {
		t.Error(got)
	}
}
