package request

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// judgeSource records where the inputs of an apply come from, and guards an apply without an approval if they may be
// the wrong ones. Whoever reads the plan first gets a warning instead. last and now may be nil.
func (o *Object) judgeSource(in *inputs, last *launch.Record, now *state.Summary) {
	d := o.desired
	if d.Op != naming.Apply && (d.Op != naming.Plan || d.Maintains()) {
		return
	}
	facts := in.sourceFacts(last, d.Reapplies())
	if d.Op == naming.Apply {
		source := facts.Now.Source
		source.Files = in.variableSources // the folder's own are in the record anyway
		in.Provenance = source.Encode()
	}
	if facts.Repeats {
		in.Provenance = last.Provenance
		o.origin.checkout = checkout{commit: facts.Last.Commit, changed: facts.Last.Changed}
	}
	isNew := last == nil && (now == nil || now.Resources == 0)
	switch doubt := provenance.Compare(facts); {
	case isNew || doubt == provenance.Doubt{}:
	case !isUnreviewedApply(d):
		if doubt.Differs != "" {
			o.note("warning: " + doubt.Differs)
		}
	default:
		in.Doubt = doubt.Encode()
	}
}

// sourceFacts gathers what is known of these inputs, and of those in the record of the last apply, which may be nil.
func (in inputs) sourceFacts(last *launch.Record, repeats bool) provenance.Facts {
	f := provenance.Facts{Repeats: repeats}
	if last != nil {
		before, source := recorded(last), provenance.Decode(last.Provenance)
		if last.Provenance == "" && last.Folder == "" { // the record of a controller, or of an older launcher
			source.Identity = before.rootIdentity()
		}
		f.Last, f.Modules, f.Edit = before.withValues(source), last.Modules, last.Edit
	}
	source := provenance.Source{Identity: in.rootIdentity(), Files: in.variableSources}
	if u := in.folder; u != nil {
		source.Folder, source.Commit, source.Changed = u.location, u.checkout.commit, u.checkout.changed
		if source.Commit != "" {
			source = source.WithAncestors(ancestorsIn(u.dir), f.Last.Source)
			f.Kinship = kinshipIn(u.dir, source.Commit, f.Last.Commit)
		}
	}
	f.Now = in.withValues(source)
	if u := in.folder; u != nil && len(u.module.Broken) == 0 { // a file may go together with its variables
		for _, values := range []map[string]string{f.Last.Values, f.Now.Values} {
			maps.DeleteFunc(values, func(name, _ string) bool {
				_, declared := u.module.Variables[name]
				return !declared
			})
		}
	}
	return f
}

// rootIdentity returns [provenance.Source.Identity]. It leaves out the version of the root module: a ref, a tag or a digest.
func (in inputs) rootIdentity() string {
	var parts []string
	switch {
	case in.folder != nil && in.folder.checkout.commit != "":
		return ""
	case in.folder != nil:
		host, _ := os.Hostname() // containers have the same paths for unrelated folders
		parts = []string{host, in.folder.dir}
	case gitsource.Is(in.Root):
		parts = []string{gitsource.Pin(in.Root, "any")}
	default:
		image, _, _ := strings.Cut(in.Image, "@")
		if colon := strings.LastIndex(image, ":"); colon > strings.LastIndex(image, "/") {
			image = image[:colon]
		}
		parts = []string{image, in.Root, in.Module}
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

// gitSays returns the output of a git command for the repository around dir, or "" if it fails.
func gitSays(dir string, args ...string) string {
	out, err := repo.Git(realPath(dir), args...)
	if err != nil {
		return ""
	}
	return strings.TrimSpace(out)
}

// ancestorsIn returns the commits before that of a checkout. It reads the parents from the commit itself, because a
// shallow clone hides them from other commands.
func ancestorsIn(dir string) (commits []string) {
	header, _, _ := strings.Cut(gitSays(dir, "cat-file", "commit", "HEAD"), "\n\n")
	for line := range strings.Lines(header) {
		if parent, found := strings.CutPrefix(line, "parent "); found {
			commits = append(commits, strings.TrimSpace(parent))
		}
	}
	return append(commits, strings.Fields(gitSays(dir, "rev-list", "--skip=1", fmt.Sprint("--max-count=", provenance.MaxAncestors), "HEAD", "--"))...)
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
