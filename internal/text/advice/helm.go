package advice

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/shell"
)

// HelmStep is one instruction for unlocking a Helm release that an interrupted upgrade has left pending.
type HelmStep struct {
	Text string
	// Command may be empty. OnlyReads is true if it changes nothing.
	Command   string
	OnlyReads bool
}

// HelmHistory returns the step that lists the revisions of a release.
func HelmHistory(text string, r cause.Release) HelmStep {
	return HelmStep{Text: text, Command: shell.Join("helm", "history", r.Name, "-n", r.Namespace), OnlyReads: true}
}

// rollback returns the command helm rollback for a revision. It always names the revision, because Helm would otherwise
// take the one before the newest, even if that has failed.
func rollback(r cause.Release, revision int) string {
	return shell.Join("helm", "rollback", "--wait", r.Name, strconv.Itoa(revision), "-n", r.Namespace)
}

// HelmForward returns the steps that finish the pending upgrade of a release.
func HelmForward(o cause.Object) (steps []HelmStep) {
	r := o.Release
	if r.Pending == 0 {
		return []HelmStep{HelmHistory("wait for the operation on "+o.Address+" to end, or roll it back", r)}
	}
	back := " (if that revision is faulty, `" + rollback(r, r.Deployed) + "` would go back)"
	if r.Deployed == 0 {
		back = ""
		steps = append(steps, HelmHistory("this shows the revisions of "+o.Address+" to which you could go back", r))
	}
	if r.Hook {
		steps = append(steps, HelmStep{Text: hasHook})
	}
	// Without a known deployed revision, the runner may have been unable to read the release's Secrets, and so its
	// hooks.
	if mayHaveHook := r.Hook || r.Deployed == 0; mayHaveHook {
		steps = append(steps, HelmStep{Text: skipsHooks}, HelmStep{Text: repeatsHooks}, HelmStep{Text: checkHooks})
	}
	return append(steps, HelmStep{
		Text:    "unless somebody is upgrading " + o.Address + " now, go forward with it in its cluster" + back,
		Command: rollback(r, r.Pending),
	})
}

// HelmBack returns the steps that give up the pending upgrade of a release. Only a person can tell whether the old
// revision still works after a hook, which may have migrated its data.
func HelmBack(o cause.Object) []HelmStep {
	r := o.Release
	locked := HelmStep{Text: fmt.Sprintf("Helm refuses to upgrade %s while its revision %d is pending", o.Address, r.Pending)}
	switch {
	case r.Pending == 0:
		return []HelmStep{HelmHistory("if the newest revision of "+o.Address+" is pending, roll back to the last one that was deployed", r)}
	case r.Hook:
		return []HelmStep{locked, {Text: hasHook}, {Text: repeatsHooks}, {Text: checkHooks}, HelmHistory("then roll back to a revision that fits", r)}
	case r.Deployed == 0:
		return []HelmStep{locked, HelmHistory("find the last revision that has worked, and roll back to it", r)}
	}
	return []HelmStep{locked, {Text: "unless somebody is upgrading it now, go back to the last deployed revision in its cluster", Command: rollback(r, r.Deployed)}}
}

const (
	hasHook      = "its upgrade has a hook, which may be a migration"
	skipsHooks   = "going forward skips any hook that has not ended"
	repeatsHooks = "the next apply upgrades again, and runs every hook"
	checkHooks   = "so first check what each hook has done, and that it may run again"
)

// HelmLock says in one line that a release is locked, and how to go on.
func HelmLock(o cause.Object) string {
	clauses := []string{Describe(o)}
	for _, step := range HelmForward(o) {
		if step.Command != "" {
			step.Text += ": `" + step.Command + "`"
		}
		clauses = append(clauses, step.Text)
	}
	return strings.Join(clauses, "; ")
}
