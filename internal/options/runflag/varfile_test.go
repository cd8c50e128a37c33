package runflag

import (
	"math/rand"
	"testing"
	"testing/quick"

	"k8s.io/apimachinery/pkg/util/validation"
)

func TestVarFileNameIsAKeyThatNamesItsVariable(t *testing.T) {
	holds := func(variable string) bool {
		variable = variable[:min(len(variable), 100)]
		file := VarFileName(variable, ".tfvars.json")
		back, ok := VariableOf(file)
		return ok && back == variable && len(validation.IsConfigMapKey(file)) == 0
	}
	for _, variable := range []string{"size", "a-b_1", "-61", "a.b", "größe"} {
		if !holds(variable) {
			t.Errorf("%q has the file %q", variable, VarFileName(variable, ".tfvars"))
		}
	}
	if err := quick.Check(holds, &quick.Config{Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}
