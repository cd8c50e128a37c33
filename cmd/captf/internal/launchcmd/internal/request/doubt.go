package request

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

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
	if last != nil && !facts.Repeats && in.folder != nil {
		for _, partial := range last.Partial {
			facts.Partial = append(facts.Partial, in.sourceFacts(&partial, false))
		}
	}
	if d.Op == naming.Apply {
		in.Provenance = in.provenanceOf(facts, last, typedVariables(withShellVariables(o.command, in.shell.taken)), d.Scope.Targeted())
	}
	if facts.Repeats {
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

// provenanceOf returns what an apply records of its source. typed has the variables from the shell or a typed --var.
func (in inputs) provenanceOf(facts provenance.Facts, last *launch.Record, typed []string, isTargeted bool) string {
	source := facts.Now.Source
	source.Files = in.variableSources // the folder's own are in the record anyway
	source.Readings = in.readings
	switch {
	case facts.Repeats && (last.Provenance == "" || last.Folder == ""):
		return last.Provenance
	case facts.Repeats:
		source = provenance.Decode(last.Provenance)
		source.Typed = append(source.Typed, typed...)
	case in.folder != nil:
		source.Typed = in.folder.missable(typed, in)
		source = source.After(facts.Partial, isTargeted)
	}
	source.Typed = slices.Compact(slices.Sorted(slices.Values(source.Typed)))
	return source.Encode()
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
			source = addKinship(&f, source, u.dir)
		}
		if last != nil {
			f.Missable = slices.DeleteFunc(u.missable(f.Last.Typed, recorded(last)), in.getsFromJob)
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
