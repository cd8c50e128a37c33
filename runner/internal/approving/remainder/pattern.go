package remainder

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/captf/captf-runner/runner/internal/recovery/matching"
)

// key is the HMAC key of the plan's hash, which is used for all digests here. Without it, nobody can guess a value from
// its digest.
type key []byte

// digest returns a short HMAC of a value, or "" for null. v must have no unknown part.
func (k key) digest(v value) string {
	if v == nil {
		return ""
	}
	mac := hmac.New(sha256.New, k)
	_ = json.NewEncoder(mac).Encode(v) // cannot fail for what was decoded from JSON
	return base64.RawStdEncoding.EncodeToString(mac.Sum(nil)[:12])
}

// pattern stands for every value that a planned value may turn out to be. At most one field is set, and the zero
// pattern matches only null.
type pattern struct {
	Digest  string `json:"digest,omitempty"` // the digest of a value that is wholly known
	Unknown bool   `json:"unknown,omitempty"`
	Scalar  bool   `json:"scalar,omitempty"` // an unknown value that is neither a list nor an object
	// Members has the patterns of an object's non-null members. Its keys are digests too, because the keys of a map may
	// be secret.
	Members  map[string]pattern `json:"members,omitempty"`
	Elements []pattern          `json:"elements,omitempty"`
}

func (k key) pattern(v value) pattern {
	if !hasUnknown(v) {
		return pattern{Digest: k.digest(v)}
	}
	switch v := v.(type) {
	case object:
		return k.objectPattern(v)
	case list:
		var p pattern
		for _, element := range v {
			p.Elements = append(p.Elements, k.pattern(element))
		}
		return p
	}
	if v == (unknown{scalar: true}) {
		return pattern{Scalar: true}
	}
	return pattern{Unknown: true}
}

// objectPattern returns the pattern of an object. Unlike [key.pattern], it keeps a pattern for each member even if all
// are known, so that a refusal can name the member that differs.
func (k key) objectPattern(o object) pattern {
	p := pattern{Members: map[string]pattern{}}
	for name, member := range o {
		if member != nil {
			p.Members[k.digest(name)] = k.pattern(member)
		}
	}
	return p
}

func (p pattern) isKnown() bool {
	return !p.Unknown && !p.Scalar && len(p.Members) == 0 && len(p.Elements) == 0
}

// matches reports whether v is a value that the pattern allows. It has to equal the pattern wherever that is known, and
// must have no further members or elements.
func (k key) matches(p pattern, v value) bool {
	switch {
	case p.Unknown:
		return true
	case p.Scalar:
		_, isList := v.(list)
		return !isList && attributes(v) == nil
	case p.isKnown():
		return !hasUnknown(v) && k.digest(v) == p.Digest
	case len(p.Elements) > 0:
		elements, _ := v.(list)
		return k.matchesElements(p.Elements, elements)
	}
	members, isObject := v.(object)
	return (isObject || v == nil) && len(k.mismatches(p, members)) == 0
}

// missingMember is used in messages for a member that only the approved plan had. Its real name is not known, because
// only a digest is stored.
const missingMember = "an argument"

// mismatches returns the names of the members that do not match the pattern of an object.
func (k key) mismatches(p pattern, o object) (names []string) {
	unseen := maps.Clone(p.Members)
	for _, name := range slices.Sorted(maps.Keys(o)) {
		digest := k.digest(name)
		delete(unseen, digest)
		if !k.matches(p.Members[digest], o[name]) {
			names = append(names, name)
		}
	}
	for _, member := range unseen {
		if !k.matches(member, nil) {
			return append(names, missingMember)
		}
	}
	return names
}

// matchesElements compares a list or a set, which look the same in a plan. A set is sorted by value, so an element
// may move when it becomes known. The elements that were known have to keep their order.
func (k key) matchesElements(patterns []pattern, elements list) bool {
	if len(patterns) != len(elements) {
		return false
	}
	if slices.EqualFunc(patterns, elements, k.matches) {
		return true
	}
	var movable []pattern
	var others list
	for _, p := range patterns {
		if !p.isKnown() {
			movable = append(movable, p)
			continue
		}
		i := slices.IndexFunc(elements, func(element value) bool { return k.matches(p, element) })
		if i < 0 {
			return false
		}
		others = append(others, elements[:i]...)
		elements = elements[i+1:]
	}
	return k.matchesInAnyOrder(movable, append(others, elements...))
}

func (k key) matchesInAnyOrder(patterns []pattern, elements list) bool {
	fits := make(matching.Weights, len(patterns))
	for row, p := range patterns {
		fits[row] = make([]int64, len(elements))
		for column, element := range elements {
			if k.matches(p, element) {
				fits[row][column] = 1
			}
		}
	}
	_, pairs := fits.Best()
	return pairs == int64(len(patterns))
}

// strayChanges returns the names of the members that an update changes to something else than the pattern says.
func (k key) strayChanges(p pattern, before, after object) (names []string) {
	for _, name := range namesIn(before, after) {
		member := p.Members[k.digest(name)]
		stays := reflect.DeepEqual(withoutEmpty(before[name]), withoutEmpty(after[name])) // an import leaves nulls
		if stays || k.matches(member, after[name]) {
			continue
		}
		if len(member.Elements) == 1 {
			member = member.Elements[0]
		}
		was := block(before[name])
		will := block(after[name])
		isNested := len(member.Members) > 0 && was != nil && will != nil
		if !isNested || len(k.strayChanges(member, was, will)) > 0 {
			names = append(names, name)
		}
	}
	return names
}
