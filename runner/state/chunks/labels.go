package chunks

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// CheckLabels checks that a runtime would find the whole state by its labels. Do not launch a Job
// if it fails: the runtime would start with an empty state. The error has the reason
// [state.Mislabelled] and names every Secret and label at fault.
func (s *Set) CheckLabels() error {
	wrong, err := s.Mislabelled()
	if err != nil {
		return err
	}
	return mislabelled(wrong)
}

// Mislabelling describes a Secret of the state whose labels are missing or have other values than
// the backend looks for.
type Mislabelling struct {
	Secret string
	Have   map[string]string // all labels of the Secret
	Want   map[string]string // labels that have to be set
}

// Mislabelled returns the Secrets that a runtime would not find by their labels, the base last. The
// error is that of [naming.Object.Validate].
func (s *Set) Mislabelled() ([]Mislabelling, error) {
	selector, err := s.selector()
	if err != nil {
		return nil, err
	}
	var all []Mislabelling
	for _, secret := range s.all() {
		want := maps.Clone(selector)
		maps.DeleteFunc(want, func(key, value string) bool {
			got, there := secret.Labels[key]
			return there && got == value
		})
		if len(want) > 0 {
			all = append(all, Mislabelling{secret.Name, secret.Labels, want})
		}
	}
	return all, nil
}

// selector returns the labels by which the backend in the object's Jobs looks for the state.
func (s *Set) selector() (map[string]string, error) {
	own, err := naming.Labels(s.Object)
	if err != nil {
		return nil, err
	}
	return naming.BackendSelector(naming.Suffix(s.Object), own), nil
}

// mislabelled returns an error with the reason state.Mislabelled that lists the given Secrets and their labels at
// fault, or nil if the list is empty.
func mislabelled(wrong []Mislabelling) error {
	if len(wrong) == 0 {
		return nil
	}
	var text strings.Builder
	text.WriteString(wrong[0].String()) // the error itself names the first Secret
	for _, w := range wrong[1:] {
		text.WriteString("; secret " + w.Secret + ": " + w.String())
	}
	return &state.Error{Reason: state.Mislabelled, Secret: wrong[0].Secret, Err: fmt.Errorf(
		"%s: a runtime would not find the state, and start with an empty one; set all of them", text.String())}
}

// String describes what is wrong with the labels.
func (m Mislabelling) String() string {
	var text []string
	for _, key := range slices.Sorted(maps.Keys(m.Want)) {
		if got, there := m.Have[key]; there {
			text = append(text, fmt.Sprintf("label %s is %q instead of %q", key, got, m.Want[key]))
		} else {
			text = append(text, fmt.Sprintf("label %s is missing, want %q", key, m.Want[key]))
		}
	}
	return strings.Join(text, ", ")
}

// checkValues is like CheckLabels but accepts missing labels: only a label with another value is an
// error.
func (s *Set) checkValues() error {
	all, err := s.Mislabelled()
	if err != nil {
		return err
	}
	var wrong []Mislabelling
	for _, m := range all {
		maps.DeleteFunc(m.Want, func(key, _ string) bool {
			_, there := m.Have[key]
			return !there
		})
		if len(m.Want) > 0 {
			wrong = append(wrong, m)
		}
	}
	return mislabelled(wrong)
}
