package object

import (
	"slices"
	"testing"
)

func TestOnlyAProvenObjectOfOneRequestGetsItsPlannedValues(t *testing.T) {
	const (
		ingress  = "kubernetes_ingress_v1"
		read     = `"metadata": [{"name": "a"}]`
		planned  = `"metadata": [{"annotations": {"kubernetes.io/a": "b"}}]`
		computed = `"metadata": [{"uid": true}]`
		values   = `"values": ["a"]`
	)
	for name, tt := range map[string]struct {
		imported
		want string
	}{
		"an annotation": {
			imported{kind: ingress, before: read, after: `"metadata": [{"name": "a", "x": 1}]`, create: planned, createUnknown: computed},
			`metadata.0.annotations={"kubernetes.io/a":"b"}`,
		},
		"a known argument": {imported{kind: ingress, after: values}, `values=["a"]`},
		"no proof":         {imported{kind: ingress, after: values, unproven: true}, ""},
		"a manifest":       {imported{kind: "kubernetes_manifest", after: values}, ""},
		"another provider": {imported{after: values}, ""},
		"no fixed type":    {imported{kind: ingress, after: values, dynamic: []string{"values"}}, ""},
		"unknown":          {imported{kind: ingress, after: `"values": [null]`, createUnknown: `"values": [true]`}, ""},
		"several blocks":   {imported{kind: ingress, after: `"rule": [{"a": 1}, {}]`, createUnknown: `"rule": [{}, {"a": true}]`}, ""},
		"the status":       {imported{kind: ingress, after: `"status": "a"`}, ""},
		"a revision":       {imported{kind: ingress, after: `"data_wo_revision": 1`}, ""},
		"a marked secret":  {imported{kind: ingress, after: values, sensitive: `"values": true`, marks: []string{"[]"}}, `values=["a"]`},
		"no marks":         {imported{kind: ingress, after: values, sensitive: `"values": true`}, ""},
		"another release":  {imported{kind: "helm_release", after: values}, ""},
		"the planned release": {
			imported{kind: "helm_release", before: `"description": "done"`, after: values + `, "description": null`, installed: true},
			`description=null values=["a"]`,
		},
	} {
		if c := tt.mend(t); describe(c) != tt.want || !slices.Equal(c.Marks, tt.marks) {
			t.Errorf("%s: got %q with the marks %q, want %q", name, describe(c), c.Marks, tt.want)
		}
	}
}
