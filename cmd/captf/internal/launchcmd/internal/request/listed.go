package request

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/launch"
)

// For a plan or an apply of a stack that the stack file lists, only the file and the flags choose the credentials and the
// backend. If the record filled them in, no commit could take one away, and a flag that somebody has typed once would
// hold for every later pull request.

// withoutListedAccess returns the record of the last apply without the settings that the stack file decides. If neither
// the file nor a flag mentions a recorded setting, the user may mean to keep it or to drop it. For each such setting,
// the second result says what to write into the file. mentions reports whether the file or a flag has a key. ownBackend
// is true if the root module may have a backend of its own.
func withoutListedAccess(last *launch.Record, mentions func(key string) bool, ownBackend bool) (*launch.Record, []string) {
	if last == nil || last.Access == nil {
		return last, nil
	}
	had := last.Access
	var unmentioned []string
	ask := func(key string, isRecorded bool, value, none string) {
		if isRecorded && !mentions(key) {
			unmentioned = append(unmentioned, fmt.Sprintf("`%s: %s` to keep it, or `%[1]s: %[3]s` to go without", key, value, none))
		}
	}
	var secrets []string
	for _, source := range had.EnvFrom {
		if source.SecretRef != nil {
			secrets = append(secrets, source.SecretRef.Name)
		}
	}
	ask("service-account", had.ServiceAccount != "" && had.ServiceAccount != launch.DefaultServiceAccount, had.ServiceAccount, `""`)
	ask("env-from-secret", len(had.EnvFrom) > 0, stackfile.FlowList(secrets), "[]")
	ask("pass-env", len(had.PassEnv) > 0, stackfile.FlowList(had.PassEnv), "[]")
	ask("job-patch", had.Patch != nil || had.PatchOmitted, "FILE", `""`)
	ask("backend-config", ownBackend && len(had.BackendConfig) > 0, stackfile.FlowList(had.BackendConfig), "[]")
	ask("workspace", ownBackend && had.Workspace != "", strconv.Quote(had.Workspace), `""`)

	record, rest := *last, *had
	rest.ServiceAccount, rest.EnvFrom, rest.PassEnv = launch.DefaultServiceAccount, nil, nil
	rest.Patch, rest.PatchOmitted = nil, false
	rest.BackendConfig, rest.Workspace = nil, ""
	record.Access = &rest
	return &record, unmentioned
}

// listedRecord returns what a plan or an apply of a listed stack may take from the record of the last apply, which may be
// nil.
func (o *Options) listedRecord(e Env, last *launch.Record, in inputs) (*launch.Record, error) {
	listed := e.Listed
	mentions := func(key string) bool { return listed.Has(key) || o.isGiven(key) }
	record, unmentioned := withoutListedAccess(last, mentions, in.OwnBackend)
	if len(unmentioned) > 0 {
		return nil, cmdline.Usagef("the last apply of %s had a setting that %s lacks: write %s", listed.Name, listed.File().Path, strings.Join(unmentioned, "; and "))
	}
	if dropped := droppedPatterns(last, in.PassEnv); len(dropped) > 0 {
		e.Say("warning: the last apply also had `pass-env: %s`, which this run does not pass", stackfile.FlowList(dropped))
	}
	return record, nil
}

// droppedPatterns returns the --pass-env patterns of a record that a new list lacks. The record may have more than the
// file ever had, because a launch without a stack file keeps the patterns of earlier applies. An empty list drops all of
// them on purpose.
func droppedPatterns(last *launch.Record, passed []string) []string {
	if last == nil || last.Access == nil || len(passed) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(last.Access.PassEnv), func(had string) bool {
		return slices.ContainsFunc(passed, func(given string) bool { return passenv.Match(given, had) })
	})
}
