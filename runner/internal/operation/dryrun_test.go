package operation

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

func TestDryRunSaysWhereAPlanMayComeFirst(t *testing.T) {
	const maySave = `\na plan may come .*another account.*\nthat plan is: \S+ plan .*`
	for want, r := range map[string]Request{
		` destroy .*` + maySave + `-destroy.*\nthe last step may then be: \S+ apply .* work/\S+\nevery step`:         {Op: naming.Destroy},
		` -refresh-only.*` + maySave + `-refresh-only\nthe last step may then be: \S+ apply .* work/\S+\nevery step`: {Op: naming.Refresh},
		` init .*\n\S+ plan .*\n\S+ show .*\n\S+ apply .* work/\S+\nevery step`:                                      {Op: naming.Apply, Approval: Approval{GuardDeletes: true}},
	} {
		o, printed := newSmallStack(t).wire(r.Op, io.Discard), &strings.Builder{}
		must(t, Config{Request: r, Dir: o.Dir, Root: o.Root, Steps: o.Steps}.Print(printed, "a state", "work", ""))
		if !regexp.MustCompile(want).MatchString(printed.String()) {
			t.Errorf("the dry run of the %s prints:\n%s", r.Op, printed)
		}
	}
}
