// Package copies has the rules and the stored format of the copies of a state. The runner uses it directly, and
// launchers through the public package backup, which describes each type and method in full.
//
// A set is one copy of a state, in one or more Secrets, which are its parts. A set is either a backup, or a rescue set:
// a state that a runner could not save to its backend. A set is forgotten if captf state forget has removed the state
// that it copies. The suffix is the backend's secret_suffix, and an object is a stack.
package copies

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Keep is the number of complete backups of a state to keep, see [Store.Prune].
const Keep = 5

// Origin says who made a copy of a state.
type Origin string

// The origins of copies.
const (
	// Backup: a launcher or a runner copied the state from its backend.
	Backup Origin = "backup"
	// Rescue: a runner could not save the state to its backend.
	Rescue Origin = "rescue"
)

// Set is a copy of a state, stored in one or more Secrets. The Set of the public package backup describes its fields
// and methods.
type Set struct {
	Name       string
	Origin     Origin
	Serial     uint64
	Lineage    string
	Digest     string
	InputsHash string
	Owners     []string
	Time       time.Time
	Parts      int
	Cluster    string
	Empty      bool
	Forgotten  bool
	Size       int64

	supersededBy string // the value of naming.AnnotationSupersededBy

	there []int // the indexes of the parts that exist, in order
	stray []int // the indexes of leftover parts that belong to another set of the same name
}

// Complete reports whether all Secrets of the set exist. Only a complete set can be restored.
func (s Set) Complete() bool {
	return s.Parts > 0 && len(s.there) == s.Parts && s.there[s.Parts-1] == s.Parts-1
}

// Secrets returns the names of the existing Secrets, in the order of their chunks.
func (s Set) Secrets() []string { return s.names(s.there) }

func (s Set) names(parts []int) []string {
	names := make([]string, len(parts))
	for i, part := range parts {
		names[i] = naming.Part(s.Name, part)
	}
	return names
}

// ErrLineage means that a copy has another lineage than the state that it would replace.
var ErrLineage = errors.New("the copy has another lineage")

// CheckLineage returns [ErrLineage] unless the set has the lineage that was asked for, or else that of the current state.
func (s Set) CheckLineage(current *state.Summary, asked string) error {
	switch {
	case asked != "" && asked != s.Lineage:
		return fmt.Errorf("restore %s: %w: %s, but %s was requested: choose another copy or lineage", s.Name, ErrLineage, s.Lineage, asked)
	case asked == "" && current != nil && current.Lineage != s.Lineage:
		return fmt.Errorf("restore %s: %w: %s, but the current state has %s: to replace it, request the copy's lineage by name",
			s.Name, ErrLineage, s.Lineage, current.Lineage)
	}
	return nil
}

// sets groups Secrets into sets, newest first. It ignores Secrets that are not part of a copy.
func sets(suffix string, secrets []secret.Secret) []Set {
	var parts []piece
	for i := range secrets {
		if p, ok := parse(suffix, &secrets[i]); ok {
			parts = append(parts, p)
		}
	}
	slices.SortFunc(parts, func(a, b piece) int {
		return cmp.Or(strings.Compare(a.set.Name, b.set.Name), cmp.Compare(a.part, b.part))
	})
	var all []Set
	for _, p := range parts {
		if n := len(all); n == 0 || all[n-1].Name != p.set.Name {
			all = append(all, p.set) // the set's metadata comes from its first existing part
		}
		s := &all[len(all)-1]
		if s.same(p.set) {
			s.there = append(s.there, p.part)
			s.Size += p.size
		} else {
			s.stray = append(s.stray, p.part)
		}
	}
	slices.SortFunc(all, func(a, b Set) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(b.Serial, a.Serial), strings.Compare(a.Name, b.Name))
	})
	return all
}

func withoutForgotten(all []Set) []Set {
	return slices.DeleteFunc(all, func(s Set) bool { return s.Forgotten })
}

func (s Set) same(other Set) bool {
	return s.Digest == other.Digest && s.Parts == other.Parts && s.Lineage == other.Lineage
}

// piece is a Secret of a set and what it says about the set.
type piece struct {
	set  Set
	part int
	size int64
}

// parse reads the metadata of a copy from a Secret. It returns false if the Secret is nil or does
// not have the name of a copy of this state.
func parse(suffix string, stored *secret.Secret) (p piece, ok bool) {
	if stored == nil {
		return piece{}, false
	}
	made, s := naming.AnnotationBackedUpAt, &p.set
	s.Origin = Backup
	if s.Serial, p.part, ok = naming.BackupPart(suffix, stored.Name); !ok {
		made = naming.AnnotationRescuedAt
		s.Origin = Rescue
		if s.Serial, p.part, ok = naming.RescuePart(suffix, stored.Name); !ok {
			return piece{}, false
		}
	}
	a := stored.Annotations
	s.Empty, s.Cluster = a[naming.AnnotationEmpty] == "true", stored.Labels[naming.LabelCluster]
	s.Forgotten = a[Forgotten] == "true"
	s.Name, _ = naming.CutPart(stored.Name)
	s.Lineage, s.Digest = a[naming.AnnotationLineage], a[naming.AnnotationDigest]
	s.supersededBy, s.InputsHash = a[naming.AnnotationSupersededBy], a[state.AnnotationInputsHash]
	s.Owners = slices.Collect(strings.FieldsSeq(a[naming.AnnotationOwners]))
	s.Parts, _ = strconv.Atoi(a[naming.AnnotationParts]) // a set with 0 parts is never complete
	s.Time, _ = time.Parse(time.RFC3339Nano, a[made])
	p.size = int64(len(stored.Data[state.DataKey]))
	return p, true
}
