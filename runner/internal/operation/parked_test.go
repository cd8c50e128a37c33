package operation

import "testing"

func TestMachineThatIsOffAfterAnUpdateOfTagsIsOnlyNamed(t *testing.T) {
	s := newStack(t, "aws", dependent)
	s.cutOff(machine)
	s.Edits[machine] = map[string]string{"instance_type": `"t3.micro"`, "instance_state": `"stopped"`, "tags": `{"team": "shop"}`}
	s.apply(0, "level=WARN", "instance_state is stopped")
	s.wantApplied(dependent)
}
