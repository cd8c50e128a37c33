package runtime

import (
	"math/rand/v2"
	"strings"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"
)

func conditionIn(context string) *tfjson.Diagnostic {
	return &tfjson.Diagnostic{Summary: "Resource postcondition failed", Snippet: &tfjson.DiagnosticSnippet{Context: &context}}
}

func TestBlockOfAFailedCondition(t *testing.T) {
	for context, want := range map[string]string{
		`resource "aws_instance" "a-1"`: "aws_instance.a-1", `data "aws_ami" "a"`: "data.aws_ami.a",
		`resource.aws_instance.a.lifecycle.postcondition[0]`: "aws_instance.a", `resource.aws_instance.a[0].lifecycle`: "aws_instance.a",
		`output "a"`: "", `resource[0].aws_instance.a`: "", "": "",
	} {
		if got := blockOfCondition(conditionIn(context)); got != want {
			t.Errorf("%s: got %q, want %q", context, got, want)
		}
	}
}

func TestAnyContextGivesAnAddressOrNothing(t *testing.T) {
	pieces := []string{"resource", "data", " ", `"`, ".", "a", "[0]"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		context := pieces[random.IntN(2)]
		for range random.IntN(8) {
			context += pieces[random.IntN(len(pieces))]
		}
		got := blockOfCondition(conditionIn(context))
		if dots := strings.Count(got, "."); got != "" && (dots < 1 || dots > 2 || strings.ContainsAny(got, ` "[`)) {
			t.Errorf("%q gives %q", context, got)
		}
	}
}
