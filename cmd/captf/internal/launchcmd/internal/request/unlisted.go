package request

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A commit that renames a stack's key in the stack file begins a new stack, whose first apply would create all resources of
// the old one again.

// checkUnlisted is for a plan or an apply of a listed stack that has no record and no resources. If the stack may be a renamed one, it
// refuses an apply without an approval, and otherwise returns a warning for the reviewer.
func (r *Request) checkUnlisted(ctx context.Context, e Env, in inputs) (warning string, _ error) {
	id := r.Object.id
	old, isRelated, err := findUnlisted(ctx, inventory.Namespace{Client: r.Client, Name: id.Namespace}, e.Listed, r.Object.command.StackFile, in)
	if old == "" {
		return "", err
	}
	warning = fmt.Sprintf("the stack %s was applied with the same root, and %s no longer lists it: if %s is its new name, an apply would create its resources again",
		old, e.Listed.File().Path, id.Name)
	state := func(verb, name string) string {
		return e.Name() + " state " + verb + " " + name + " -n " + id.Namespace
	}
	remedy := "to rename it, run `" + state("forget", old) + "`"
	if in.backend == nil {
		remedy = "to rename it, run `" + state("pull", old) + " | " + state("push", id.Name) + " -`, and then `" + state("forget", old) + "`"
	}
	if !isRelated { // those commands could take the state of another team
		warning = fmt.Sprintf("the stack %s was applied from a folder with the same path, perhaps of another repository, and %s does not list it: "+
			"if %s is its new name, an apply would create its resources again", old, e.Listed.File().Path, id.Name)
		remedy = "in that case fetch the commit that it has applied, and repeat this command"
	}
	if isUnreviewedApply(r.Object.desired) {
		return "", cmdline.Exit{Code: result.ExitPerson, Err: fmt.Errorf("%s; %s; otherwise %w: %w", warning, remedy, ErrUnreviewed, r.howToApprove(naming.Apply))}
	}
	e.Say("warning: %s; %s", warning, remedy)
	return warning, nil
}

// findUnlisted looks for the former name of a listed stack: a live stack that has the root module of these inputs, was
// launched from a stack file, and is no longer listed. It returns "" if there is none, or if the listed stack has
// applied before. isRelated is false if nothing shows that the old stack has come from this repository. file is the
// [relaunch.Command.StackFile] of this launch.
func findUnlisted(ctx context.Context, namespace inventory.Namespace, listed *stackfile.Stack, file string, in inputs) (name string, isRelated bool, _ error) {
	stacks, err := namespace.Stacks(ctx)
	if err != nil {
		return "", false, err
	}
	for _, s := range stacks {
		apply := lastApplyOf(s)
		switch {
		case apply == nil:
			continue
		case s.Object.Name == listed.Name:
			return "", false, nil
		case isRelated || listed.File().Lists(s.Object.Name, namespace.Name):
			continue
		}
		command := relaunch.Decode(apply.Command, FlagsOf)
		if command == nil || command.StackFile == "" || command.StackFile == cmdline.NoStackFile {
			continue
		}
		if command.StackFile != file && isInCheckout(command.StackFile) { // it belongs to another stack file, such as that of another environment
			continue
		}
		kept, err := rootstore.Store{Secrets: namespace.Client.CoreV1().Secrets(namespace.Name), Object: s.Object}.Peek(ctx, rootstore.Applied)
		if err != nil {
			return "", false, err
		}
		// Use both the command and the record: a command with --recorded names no root module, and some applies leave no record.
		root := launch.Record{Folder: command.Value("file"), Root: command.Value("root"), Module: command.Value("module"), Image: command.Value("image")}
		if kept != nil {
			_ = json.Unmarshal([]byte(kept.Record), &root) // if the record is damaged, the command's values stay
		}
		if in.hasRootOf(root) {
			name, isRelated = s.Object.Name, in.mayShareHistory(provenance.Decode(root.Provenance))
		}
	}
	return name, isRelated, nil
}

// mayShareHistory is false if the inputs and a source both have a commit, and no commit is known to be common to both.
func (in inputs) mayShareHistory(other provenance.Source) bool {
	if in.folder == nil || in.folder.checkout.commit == "" || other.Commit == "" {
		return true
	}
	dir, commit := in.folder.dir, in.folder.checkout.commit
	ancestors, _ := ancestorsIn(dir, commit)
	return slices.ContainsFunc(append(ancestors, commit), other.Contains) || kinshipIn(dir, commit, other.Commit) != provenance.Unknown
}

// isInCheckout reports whether a path of a recorded command names a file of this machine.
func isInCheckout(path string) bool {
	if !filepath.IsAbs(path) {
		path = filepath.Join(gittop.Of(realPath(".")), path)
	}
	_, err := os.Stat(path)
	return err == nil
}

// lastApplyOf returns an apply whose resources a stack may still have, or nil.
func lastApplyOf(s *inventory.Stack) *history.Run {
	if len(s.Chunks) == 0 {
		return nil
	}
	var past history.History
	if s.History != nil {
		past, _ = history.DecodeDigest(*s.History) // if the history is damaged, go by the Jobs alone
	}
	summary := history.Summarize(past.WithJobs(s.Jobs).Runs, s.Jobs)
	return cmp.Or(summary.Applied, summary.Hotfix, summary.Unfinished)
}

// hasRootOf reports whether the inputs have the root module of a record, in any version.
func (in inputs) hasRootOf(r launch.Record) bool {
	if in.folder != nil || r.Folder != "" {
		return in.folder != nil && r.Folder != "" && sameFolder(in.Folder, r.Folder)
	}
	return in.rootIdentity() == inputs{Image: r.Image, Root: r.Root, Module: r.Module}.rootIdentity()
}
