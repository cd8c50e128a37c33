package search

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/object"
)

func create(kind string, planned object.Attributes) Create {
	c := Create{Change: object.Change{Address: kind + ".a", Type: kind, After: planned, Configured: map[string]bool{}}}
	for path := range planned {
		c.Configured[strings.Split(path, ".")[0]] = true
	}
	return c
}

func TestOnlyAWholeListShowsThatThereIsNothing(t *testing.T) {
	found := func(object string) string {
		return `{"list_resource_found": {"address": "l", "resource_object": ` + object + `}}`
	}
	const ended = `{"list_complete": {"address": "l", "total": 1}}`
	c := create("aws_vm", object.Attributes{"tags.Name": "shop", "image_id": "new"})
	for lines, want := range map[string]struct {
		answered, complete bool
		candidates         int
	}{
		ended: {true, true, 0},
		found(`{"id": "1", "tags": {"Name": "shop"}, "image_id": "new"}`) + ended: {true, true, 1},
		found(`{"id": "1", "tags": {"Name": "other"}}`) + ended:                   {true, true, 0},
		found(`{"id": "1", "tags": {"Name": "shop"}, "image_id": "old"}`) + ended: {true, false, 0},
		found(`null`) + ended:                                  {true, false, 0},
		found(`{"id": "1", "tags": {"Name": "shop"}}`):         {},
		`{"list_complete": {"address": "l", "total": 100000}}`: {},
	} {
		answers, err := readLists(strings.NewReader(lines), map[string][]Create{"l": {c}})
		if got, answered := answers[c.Address]; err != nil || answered != want.answered || got.Complete != want.complete || len(got.Candidates) != want.candidates {
			t.Errorf("%s: %+v, %v; want %+v", lines, answers, err, want)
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
	source := block{Attributes: map[string]struct{ Required, Optional bool }{"name": {Required: true}, "tags": {Optional: true}}}
	c := create("aws_vm", object.Attributes{"name": `${file("x")}`, "tags.%{a}": "${b}"})
	got := string(encode(lookup(schema{sources: map[string]block{"aws_vm": source}}, c, "n")))
	if !strings.Contains(got, `{"name":"$${file(\"x\")}","tags":{"%%{a}":"$${b}"}}`) {
		t.Error(got)
	}
}
