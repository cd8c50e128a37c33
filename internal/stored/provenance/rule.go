package provenance

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/text/plural"
)

// Inputs are those of one apply. The Files of its Source include those that the runtime loads by itself.
type Inputs struct {
	Source
	// Values has the text of each variable's value that comes from a file or a flag.
	Values map[string]string
}

// Kinship is what the repository at hand says of its commit and that of the last apply.
type Kinship int

// The values of a [Kinship].
const (
	Unknown Kinship = iota // it lacks the applied commit, or the two share no history
	Behind                 // its commit is an ancestor of the applied one
	Related                // its commit is a later one, or one of another branch, as after an amend or a squash
)

// Facts is what a launcher knows of an apply and of the one before it. Last is zero if that is not recorded.
type Facts struct {
	Last, Now Inputs
	Kinship   Kinship
	Standing  Standing
	// Missable has the variables of Last.Typed whose loss would matter to the root module. Now may still have values for them.
	Missable []string
	// Repeats is true if the apply takes the inputs of the last one. Modules has that one's [Modules.Encode].
	Repeats bool
	Modules string
	// Edit names an import or a state mv since the last apply, such as "the import of job J".
	Edit string
	// Partial has the facts for each unfinished or targeted apply since the last complete one, with that apply as Last.
	Partial []Facts
}

// Doubt says why the inputs of an apply may not be the next ones of its stack. It is zero if there is no reason.
type Doubt struct {
	// Differs says what shows that the inputs do not follow the last apply's. The apply must then delete nothing.
	Differs string `json:"differs,omitempty"`
	// Unproven says why nothing shows that they do. The apply must then keep a resource, if it deletes any.
	Unproven string `json:"unproven,omitempty"`
	// Modules has the [Modules.Encode] that the apply should find, which only the runner can check.
	Modules string `json:"modules,omitempty"`
}

// Encode returns the value of the runner's --doubt.
func (d Doubt) Encode() string {
	text, _ := json.Marshal(d) // cannot fail for strings
	return string(text)
}

// Set is the inverse of [Doubt.Encode].
func (d *Doubt) Set(text string) error { return json.Unmarshal([]byte(text), d) }

// maxNamed is how many variables or modules a reason names.
const maxNamed = 3

// Compare returns the doubt about an apply. It is a pure function.
func Compare(f Facts) Doubt {
	var d Doubt
	if f.Repeats {
		d.Modules = f.Modules
	} else {
		root, files := f.compareRoots(), f.compareFiles()
		d = Doubt{Differs: cmp.Or(files.Differs, f.missedVariables(), root.Differs), Unproven: cmp.Or(root.Unproven, files.Unproven)}
		for _, partial := range f.Partial {
			d.Differs = cmp.Or(d.Differs, partial.lacksPartial())
		}
	}
	if f.Edit != "" && (f.Repeats || f.hasSameInputs()) {
		d.Differs = f.Edit + " has edited the state, and this run has the root module from before that edit: apply the folder that fits the edit, with -f"
	}
	return d
}

func (f Facts) hasSameInputs() bool {
	last, now := f.Last, f.Now
	return now.Commit != "" && now.Commit == last.Commit && !now.Changed && !last.Changed && maps.Equal(now.Values, last.Values)
}

func (f Facts) compareRoots() Doubt {
	last, now := f.Last, f.Now
	switch {
	case now.Commit == "" && now.Identity != "" && now.Identity == last.Identity:
		return Doubt{}
	case now.Commit == "" || last.Commit == "":
		return Doubt{Unproven: "nothing shows that this root follows that of the last apply"}
	case now.Commit != last.Commit && (f.Kinship == Behind || last.descendsFrom(now.Commit)):
		return Doubt{Differs: fmt.Sprintf("the checkout is at commit %.8s, an ancestor of the applied commit %.8s", now.Commit, last.Commit)}
	case f.Standing == Stale:
		return Doubt{Differs: last.Trunk.lacked()}
	case now.Folder != last.Folder:
		return Doubt{Unproven: fmt.Sprintf("this run has the folder %q, and the last apply had %q", now.Folder, last.Folder)}
	case now.Commit == last.Commit || f.Kinship == Related || now.descendsFrom(last.Commit):
		return Doubt{}
	}
	return Doubt{Unproven: fmt.Sprintf("commit %.8s is not known to follow the applied commit %.8s, so it may be of another repository", now.Commit, last.Commit)}
}

// missed returns those of Missable that have no value now.
func (f Facts) missed() []string {
	return slices.DeleteFunc(slices.Clone(f.Missable), func(name string) bool {
		_, hasValue := f.Now.Values[name]
		return hasValue
	})
}

func (f Facts) missedVariables() string {
	missed := f.missed()
	if len(missed) == 0 {
		return ""
	}
	return "the last apply had a TF_VAR_ variable or a --var for " + plural.Some(missed, maxNamed) + ", and this run has no value"
}

// compareFiles looks for a variable file of the last apply that is gone. A file whose variables all have their old
// values was only renamed, or merged into another.
func (f Facts) compareFiles() (d Doubt) {
	for _, file := range f.Last.Files {
		if file.Name != "" && f.Now.has(file) {
			continue
		}
		changed := slices.DeleteFunc(slices.Clone(file.Sets), func(name string) bool {
			before, isKnown := f.Last.Values[name]
			return !isKnown || before == f.Now.Values[name]
		})
		if len(changed) == 0 {
			continue
		}
		name := "a pipe or a temporary file with variables"
		if file.Name != "" {
			name = "the variable file " + file.Name
		}
		why := "the last apply had " + name + ", and this run has another value or none for " + plural.Some(changed, maxNamed)
		if !f.hasStandIn(file) {
			return Doubt{Differs: why}
		}
		d.Unproven = why
	}
	return d
}

// hasStandIn reports whether the run has a file that may be an edit of one that is gone. Only a name could tell, so
// that is possible if either file has none.
func (f Facts) hasStandIn(gone File) bool {
	if gone.Name != "" {
		return f.Now.nameless() > f.Last.nameless()
	}
	isNew := func(file File) bool { return file.Name != "" && !f.Last.has(file) }
	return f.Now.nameless() >= f.Last.nameless() || slices.ContainsFunc(f.Now.Files, isNew)
}

func (s Source) has(file File) bool {
	return slices.ContainsFunc(s.Files, func(own File) bool { return own.Name == file.Name })
}

func (s Source) nameless() (n int) {
	for _, file := range s.Files {
		if file.Name == "" {
			n++
		}
	}
	return n
}

// With returns the doubt about an apply that has installed these modules.
func (d Doubt) With(installed Modules) Doubt {
	if changed := installed.changedSince(d.Modules); d.Modules != "" && d.Differs == "" && len(changed) > 0 {
		d.Differs = "the files of " + plural.Some(changed, maxNamed) + " are not those of the last apply, as after a new commit on its branch"
	}
	d.Modules = ""
	return d
}

// Plan is what the rule needs of a plan.
type Plan struct {
	Loses bool // its inputs make it delete or replace a resource
	Keeps bool // it neither deletes nor replaces some resource of the state
}

// Stop returns why the plan must not be applied without an approval, or "". It is a pure function.
func (d Doubt) Stop(p Plan) string {
	switch {
	case !p.Loses:
		return ""
	case d.Differs != "":
		return d.Differs
	case d.Unproven != "" && !p.Keeps:
		return "it would keep none of the state's resources, and " + d.Unproven
	}
	return ""
}
