package request

import (
	"fmt"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/internal/stored/provenance"
)

// This file asks git how a checkout is related to that of the last apply.

// addKinship returns source with the ancestors and the trunk of the checkout in dir. source.Commit must be set. It also
// notes in f how that commit is related to the one of the last apply.
func addKinship(f *provenance.Facts, source provenance.Source, dir string) provenance.Source {
	ancestors, parents := ancestorsIn(dir, source.Commit)
	source = source.WithAncestors(ancestors, f.Last.Source)
	f.Kinship = kinshipIn(dir, source.Commit, f.Last.Commit)

	h := provenance.History{Head: source.Commit, Parents: parents}
	if applied := f.Last.Trunk.Commit; applied != "" {
		h.IsShallow = gitSays(dir, "rev-parse", "--is-shallow-repository") != "false"
		h.Shared = gitSays(dir, "merge-base", "--", source.Commit, applied)
		h.IsRewritten = h.Shared != "" && h.Shared != applied && !h.IsShallow && isDropped(dir, applied)
	}
	f.Standing = h.On(f.Last.Trunk)
	base := trunkBase(dir, source.Commit)
	if base != source.Commit {
		ancestors, _ = ancestorsIn(dir, base)
	}
	source.Trunk = f.Last.Trunk.Next(f.Standing, base, ancestors)
	return source
}

const localTrunk = "refs/heads/main"

// trunkBase returns the merge base of a commit and the trunk, or "". It falls back on origin/main, because the clone of
// a pipeline often has no origin/HEAD. The local main comes last, because it may have commits that nobody else has.
func trunkBase(dir, commit string) string {
	for _, trunk := range []string{"refs/remotes/origin/HEAD", "refs/remotes/origin/main", localTrunk} {
		if gitSays(dir, "rev-parse", "--verify", "--quiet", trunk) != "" {
			return gitSays(dir, "merge-base", "--", commit, trunk)
		}
	}
	return ""
}

// isDropped reports whether a commit exists in the clone, but is neither on main nor on a branch of any remote.
func isDropped(dir, commit string) bool {
	refs, err := repo.Git(dir, "for-each-ref", "--count=1", "--contains="+commit, "refs/remotes", localTrunk)
	return err == nil && refs == ""
}

// ancestorsIn returns the newest ancestors of a commit, and the parents of each commit that it has read. Both are empty if
// commit is "". It uses the raw format, because in the others a shallow clone hides the parents of its oldest commits.
func ancestorsIn(dir, commit string) (ancestors []string, parents map[string][]string) {
	parents = map[string][]string{}
	raw := gitSays(dir, "rev-list", "--pretty=raw", fmt.Sprint("--max-count=", provenance.MaxAncestors), commit, "--")
	for line := range strings.Lines(raw) { // the lines of a message or a signature are indented
		switch key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); key {
		case "commit":
			commit = value
			parents[commit] = nil
		case "parent":
			parents[commit] = append(parents[commit], value)
			ancestors = append(ancestors, value)
		}
	}
	return ancestors, parents
}

func kinshipIn(dir, commit, applied string) provenance.Kinship {
	if applied == "" || applied == commit {
		return provenance.Unknown
	}
	switch gitSays(dir, "merge-base", "--", commit, applied) {
	case "":
		return provenance.Unknown
	case commit:
		return provenance.Behind
	}
	return provenance.Related
}

// gitSays returns the output of a git command for the repository around dir, or "" if it fails.
func gitSays(dir string, args ...string) string {
	out, err := repo.Git(realPath(dir), args...)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}
