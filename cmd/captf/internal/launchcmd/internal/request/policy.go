package request

import (
	"context"
	"encoding/json"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/launch"
)

// noPolicy is the value of --policy that drops the policy of the last apply. No Job gets this word.
const noPolicy = "none"

// policyFile returns the stack file if --policy has come from there, and otherwise "".
func (o *Options) policyFile() string {
	if cmdline.Supplied(o.flags.Lookup("policy")) == 0 {
		return ""
	}
	return o.stackFile()
}

// takePolicy gives a plan or an apply the policy of the last apply, the parameter recorded, unless the command line has
// --policy. It returns what the user has to know about a policy that differs from the recorded one, or "". file
// names the stack file if --policy has come from there.
func (in *inputs) takePolicy(recorded, file string) (note string, _ error) {
	in.hadPolicy = recorded != ""
	switch {
	case in.dropsPolicy:
		note = "warning: --policy=none passes no policy to the Job, but an image's CAPTF_POLICY still applies"
		if recorded != "" {
			note += "; an apply drops the policy " + recorded + " of the last apply, unless it has --target and is recorded, which --keep-root=false prevents"
		}
	case file != "" && recorded != "" && in.Policy != recorded:
		return "", cmdline.Usagef("%s may not replace the policy %s of the last apply: to do that, give --policy %s on the command line", file, recorded, in.Policy)
	case in.Policy != "":
		if file == "" && (in.Policy != recorded || !in.usesRecord) {
			note = "the stack does not remember --policy " + in.Policy + " yet: give it with each launch until an apply without --target has recorded it"
		}
	case recorded == "":
	case !in.usesRecord:
		return "", cmdline.Usagef("--keep-root=false would lose the policy of the last apply: give --policy %s, or --policy=none", recorded)
	default:
		in.Policy = recorded
		in.remembersPolicy = true
	}
	return note, nil
}

// checkPolicyLasts is for an apply, once it is known whether that is recorded. One that is not removes the record of the
// last apply, and the policy with it. That is an error unless the command line shows that the user knows of the policy.
func (in inputs) checkPolicyLasts(note func(string)) error {
	switch {
	case in.KeepApplied || !in.hadPolicy || in.dropsPolicy:
	case in.remembersPolicy:
		return cmdline.Usagef("this apply is not recorded, so the stack would forget its policy: give --policy %s with this launch and each later one, or --policy=none", in.Policy)
	default:
		note("warning: this apply is not recorded, so the stack forgets its policy: give --policy with each later launch")
	}
	return nil
}

// recordedPolicy returns the policy of the last recorded apply. last is the record that the launcher has chosen, or nil.
//
// An apply by hand leaves a controller's record in place, and the launcher then withholds that record as outdated. Its
// policy still holds, so it is read here.
func recordedPolicy(ctx context.Context, roots rootstore.Store, last *launch.Record) (string, error) {
	var record launch.Record
	if last != nil {
		record.Policy = last.Policy
		if !last.Unfinished {
			return last.Policy, nil
		}
	}
	kept, err := roots.Peek(ctx, rootstore.Applied)
	if kept != nil {
		err = json.Unmarshal([]byte(kept.Record), &record) // a record without a policy leaves the field as it is
	}
	return record.Policy, err
}
