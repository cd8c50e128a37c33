package remainder

import (
	"slices"

	"github.com/captf/captf-runner/internal/stored/cause"
)

// Difference is one way in which a plan is not what is left of the approved one.
type Difference struct {
	Text string
	// Cause describes the difference for programs that advise the user. It is zero if the only remedy is to review the
	// new plan.
	Cause cause.Object
	// InPackage is true if the difference is in an archive among the root's files, or in a cloud function's code.
	InPackage bool
}

// Texts returns the differences for people.
func Texts(differences []Difference) (texts []string) {
	for _, d := range differences {
		texts = append(texts, d.Text)
	}
	return texts
}

// Plain returns a Difference for each text, with no other field set.
func Plain(texts ...string) (differences []Difference) {
	for _, text := range texts {
		differences = append(differences, plain(text))
	}
	return differences
}

func plain(text string) Difference { return Difference{Text: text} }

// first returns the first difference that is not zero, as cmp.Or does for texts.
func first(differences ...Difference) Difference {
	for _, d := range differences {
		if d.Text != "" {
			return d
		}
	}
	return Difference{}
}

// CauseOf summarises why these differences stop a run. NeedsPlan is set unless all of them can go away without a new
// approval: an open question, a running delete or a pending Helm revision.
func CauseOf(differences []Difference) (s cause.Stop) {
	passing := []cause.Kind{cause.Question, cause.Deleting, cause.HelmPending}
	for _, d := range differences {
		s.NeedsPlan = s.NeedsPlan || !slices.Contains(passing, d.Cause.Kind)
		if d.Cause.Kind != "" {
			s.Objects = append(s.Objects, d.Cause)
		}
	}
	return s
}
