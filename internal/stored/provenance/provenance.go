// Package provenance has the rule that keeps an apply without an approval from destroying resources because its inputs
// might be the wrong ones, such as an old checkout or another environment's variables. It makes no requests.
//
// The launcher records the [Source] of each apply, and [Compare] gives the next one a [Doubt]. The runner then lets the
// plan decide, with [Doubt.Stop].
package provenance

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// Source is the stored format of where the inputs of an apply came from. It has no value of a variable.
type Source struct {
	// Folder is the path of an uploaded root module in its repository.
	Folder string `json:"folder,omitempty"`
	// Commit is the commit of that folder, and Changed is true if its files differed from the commit's.
	Commit  string `json:"commit,omitempty"`
	Changed bool   `json:"changed,omitempty"`
	// Ancestors has the beginnings of the commits before Commit, newest first. A clone that was not pulled lacks Commit,
	// so only this list shows that it is behind.
	Ancestors []string `json:"ancestors,omitempty"`
	// Identity names a root module that has no Commit: a folder on one machine, a git URL, or a path in an image.
	Identity string `json:"place,omitempty"`
	// Files has the files of --var-file.
	Files []File `json:"files,omitempty"`
	// Typed has the variables of an uploaded root module whose values came from the shell or a typed --var.
	Typed []string `json:"typed,omitempty"`
	Trunk Trunk    `json:"trunk,omitzero"`
	// Readings has the outputs of other stacks that have given a listed stack's variables their values.
	Readings []Reading `json:"readings,omitempty"`
}

// Reading says which output of another stack a variable has got. Context and Namespace are those that the stack file gave
// that stack, and may be empty.
type Reading struct {
	Variable  string `json:"variable"`
	Stack     string `json:"stack"`
	Output    string `json:"output"`
	Context   string `json:"context,omitempty"`
	Namespace string `json:"namespace,omitempty"`
}

// File is a file with variables.
type File struct {
	// Name is empty for a pipe or a temporary file, which has another name each time.
	Name string   `json:"name,omitempty"`
	Sets []string `json:"sets,omitempty"`
}

// MaxAncestors is the most commits in [Source.Ancestors], and abbreviated is the length of each.
const MaxAncestors, abbreviated = 400, 10

func short(commit string) string { return commit[:min(len(commit), abbreviated)] }

// Contains reports whether a commit is known to be in the history of the source.
func (s Source) Contains(commit string) bool { return commit == s.Commit || s.descendsFrom(commit) }

func (s Source) descendsFrom(commit string) bool {
	return commit != "" && slices.Contains(s.Ancestors, short(commit))
}

// WithAncestors returns s with these ancestors. A shallow clone knows only the parents of its commit. So if they lead
// to the source of the last apply, the ancestors of that are added.
func (s Source) WithAncestors(commits []string, last Source) Source {
	s.Ancestors = abbreviate(commits)
	if s.Commit == last.Commit || s.descendsFrom(last.Commit) {
		s.Ancestors = abbreviate(slices.Concat(s.Ancestors, last.Ancestors))
	}
	return s
}

// abbreviate returns the beginnings of the first [MaxAncestors] different commits.
func abbreviate(commits []string) (few []string) {
	for _, commit := range commits {
		if !slices.Contains(few, short(commit)) && len(few) < MaxAncestors {
			few = append(few, short(commit))
		}
	}
	return few
}

// Encode returns the source as JSON.
func (s Source) Encode() string {
	text, _ := json.Marshal(s) // cannot fail for these types
	return string(text)
}

// Decode is the inverse of [Source.Encode]. For any other text it returns the zero Source, which shows nothing.
func Decode(text string) (s Source) {
	if json.Unmarshal([]byte(text), &s) != nil {
		return Source{}
	}
	return s
}

// DigestFile is the file in which captf launch passes the digest of an apply's inputs to its record. It is among the
// Job's files, not in its spec, because whoever can read the digest could use it to guess secret values. The name
// starts with a dot, so the runner does not copy the file into the root module.
const DigestFile = ".captf.digest"

// AnnotationAppliedState is an annotation of a state's first Secret. It has the state's chunks.Set.Version after the
// last apply with a digest, and is kept up to date by drift checks and refreshes. After any other write it no longer
// matches the state.
const AnnotationAppliedState = "captf.io/applied-state"

// Modules maps the name of each downloaded module to a digest of its name and its files.
type Modules map[string]string

// Encode returns the digests alone, which fit into a result.
func (m Modules) Encode() string {
	return strings.Join(slices.Sorted(maps.Values(m)), " ")
}

// changedSince returns the names of the modules whose digests are not in a text of [Modules.Encode].
func (m Modules) changedSince(encoded string) (names []string) {
	before := strings.Fields(encoded)
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if !slices.Contains(before, m[name]) {
			names = append(names, name)
		}
	}
	return names
}
