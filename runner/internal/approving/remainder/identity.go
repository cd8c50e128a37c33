package remainder

import (
	"cmp"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// fingerprint holds digests that tell an object from a newer one with the same name. An ID alone cannot do that if the
// user chooses it.
type fingerprint struct {
	// Identity is a digest of [provider.Identity]. Only this proves that an object is the same; the other fields
	// can only show that it is not. Some stored plans lack it.
	Identity string `json:"identity,omitempty"`
	// ID is a digest of the attribute by which a runtime identifies the object.
	ID string `json:"id,omitempty"`
	// Unique is a digest of the [uniqueAttributes], if the object has any.
	Unique string `json:"unique,omitempty"`
	// Values has digests of the other attributes, by the digests of their names. It is set only for an object
	// that is to be deleted, and that lacks Unique.
	Values map[string]string `json:"values,omitempty"`
}

// uniqueAttributes are given to an object when it is created, and differ for a successor with the same name.
// Stored plans depend on this list.
var uniqueAttributes = []string{
	"uid", "unique_id", "create_date", "create_time", "created_at", "created_date", "created_time",
	"creation_date", "creation_time", "creation_timestamp",
}

// volatile matches the names of the attributes that change while an object or its dependents are being deleted.
var volatile = lazyregexp.New(`state|status|etag|fingerprint|modified|updated|update_time|_count$`)

func (k key) id(o object) string {
	id, _ := o["id"].(string)
	name, _ := o["name"].(string)
	return k.digest(cmp.Or(id, name))
}

// identity returns "" for an object that has none.
func (k key) identity(kind string, o object) string {
	return k.digest(withoutEmpty(provider.Identity(kind, flattened(o))))
}

func (k key) fingerprint(kind string, o object, deleted bool) fingerprint {
	unique := object{"metadata": block(o["metadata"])["uid"]} // a Kubernetes object has its UID in metadata
	for _, name := range uniqueAttributes {
		unique[name] = o[name]
	}
	i := fingerprint{Identity: k.identity(kind, o), ID: k.id(o), Unique: k.digest(withoutEmpty(unique))}
	if !deleted || i.Unique != "" {
		return i
	}
	i.Values = map[string]string{}
	for name, v := range o {
		_, isList := v.(list) // such as the rules of a group, which other resources take away
		v = withoutEmpty(v)
		if v != nil && !isList && !volatile().MatchString(name) {
			i.Values[k.digest(name)] = k.digest(v)
		}
	}
	return i
}

// looksOld reports whether the object may be the one that the reviewer saw, because nothing in its fingerprint
// contradicts that. It may have lost values since, such as the address of a machine that is shutting down.
func (c comparison) looksOld() bool {
	seen := c.approved.Old
	now := c.fingerprint(c.kind(), c.before(), deletes(c.approved.Actions))
	for name, digest := range now.Values {
		if seen.Values[name] != digest {
			return false
		}
	}
	sameIdentity := seen.Identity == "" || now.Identity == seen.Identity
	return sameIdentity && now.ID == seen.ID && now.Unique == seen.Unique
}

// hasOldIdentity reports whether the object is proven to be the one that the reviewer saw.
func (c comparison) hasOldIdentity() bool {
	seen := c.approved.Old
	now := c.identity(c.kind(), c.before())
	if seen.Identity == "" {
		isCompared := seen.Unique != "" || now == seen.ID
		return now != "" && isCompared && c.looksOld()
	}
	return now == seen.Identity && c.id(c.before()) == seen.ID
}
