// Package provider holds all that a recovery knows about particular providers: how to read receipts and
// statuses from the log of each, how its import IDs are composed, and what its arguments mean. It does no I/O.
//
// Each provider has a file with a [Provider], and one element of known. Any other provider gets the
// rules that hold for all, and has no receipts.
package provider

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Attributes are those of an object or a plan, as text by their path, such as metadata.0.name.
type Attributes = map[string]string

// Provider describes the resource types that start with its name. Every other field may be zero.
type Provider struct {
	name string
	// canonical is [Canonical], for a provider that has several names for one type.
	canonical func(kind string) string

	// newReader returns what finds receipts in its log.
	newReader func(*sink) reader
	// onlyTypes is set if no other type has receipts.
	onlyTypes []string
	// sure reports whether the type of a receipt is this resource type. If untyped is set, the log has
	// the cloud's own words for types, and a receipt that is not sure may still be of that type.
	sure    func(kind, ofReceipt string) bool
	untyped bool
	// keys are the attributes that each name one object in the whole world.
	keys []string
	// unique reports whether another attribute has a value that no second account or cluster can have.
	unique func(path, value string) bool
	// importID composes the import ID of an object with these attributes, or returns "". planned has the
	// arguments of its create, for a part that no call names.
	importID func(kind string, a, planned Attributes) string
	// isMissing is [SaysMissing], for the types whose import has words of its own for that.
	isMissing func(kind string, planned Attributes, message string) bool
	// likelyIDs are the identifiers of a receipt that may be the import ID if none can be composed.
	likelyIDs []string
	// inPlace returns the import ID of an object that is not where the provider's settings point.
	inPlace func(id string, configured Attributes) string

	tags   string            // the argument for tags, unless that is "tags"
	places []string          // the arguments within which a name is unique, apart from commonPlaces
	names  map[string]string // the argument that is the object's name, for types where the rule for all misses it
	// containers has the types whose create always makes a new object, and fails rather than take over
	// one that exists. The values are the arguments by which another object lies inside it.
	containers map[string][]string
	// hiddenSteps has the types whose create has steps that no later plan shows.
	hiddenSteps map[string]hiddenStep
	// cutOff reports whether an object shows that its create has not ended, and that no update ends it.
	cutOff   func(o Attributes) bool
	listings map[string]Listing
	// neverReturned has the result of [NeverReturned], by type.
	neverReturned map[string][]string

	// statuses has the types whose status can be read. newStatusReader returns what finds statuses in
	// its log, and statusKeys the keys under which that reader may have put the status of an object.
	statuses        map[string]statusRule
	newStatusReader func(statuses) reader
	statusKeys      func(kind string, o Attributes) []string
	// statusInError returns the attributes with a status that the error of a read gives for the object with an ID.
	statusInError func(id, message string) Attributes
}

var known = []*Provider{&aws, &azurerm, &google, &helm, &kubernetes, &oci, &openstack}

// Of returns the provider of a resource type.
func Of(kind string) *Provider {
	name, _, _ := strings.Cut(kind, "_")
	if i := slices.IndexFunc(known, func(p *Provider) bool { return p.name == name }); i >= 0 {
		return known[i]
	}
	return &Provider{name: name}
}

// ofPlugin returns the provider that a plugin such as google-beta is.
func ofPlugin(name string) *Provider { return Of(strings.TrimSuffix(name, "-beta")) }

// Readable reports whether the log of the provider with this source has receipts.
func Readable(source string) bool { return ofPlugin(path.Base(source)).newReader != nil }

// HasReceipts reports whether the create of a type may leave a receipt.
func HasReceipts(kind string) bool {
	p := Of(kind)
	return p.newReader != nil && (p.onlyTypes == nil || slices.Contains(p.onlyTypes, kind))
}

// Name returns the word that its types start with.
func (p *Provider) Name() string { return p.name }

// Tags returns the argument that holds the tags of an object.
func (p *Provider) Tags() string { return cmp.Or(p.tags, "tags") }

var commonPlaces = []string{"region", "zone", "location", "project", "account_id", "namespace"}

// IsPlace reports whether an argument says where an object is, such as its region.
func (p *Provider) IsPlace(path string) bool {
	return slices.Contains(commonPlaces, path) || slices.Contains(p.places, path)
}

// IsKey reports whether an attribute names one object in the whole world.
func (p *Provider) IsKey(path string) bool { return slices.Contains(p.keys, path) }

// IsName reports whether an argument is the object's own name. cluster_name is that of an
// aws_eks_cluster, and not that of an aws_eks_addon.
func IsName(kind, path string) bool {
	kind = unversioned(kind)
	if name, listed := Of(kind).names[kind]; listed {
		return path == name
	}
	noun := strings.TrimSuffix(strings.TrimSuffix(path, "_name"), "_identifier")
	return path == "name" || path == "metadata.0.name" || path == "identifier" || noun != path && strings.HasSuffix(kind, "_"+noun)
}

// ImportID returns the import ID that follows from these attributes, or "" if none is known to.
func ImportID(kind string, a Attributes) string {
	if p := Of(kind); p.importID != nil {
		return p.importID(kind, a, a)
	}
	return ""
}

// InPlace adds to an import ID the place that these configured arguments name, if the provider needs that.
func InPlace(kind, id string, configured Attributes) string {
	if p := Of(kind); p.inPlace != nil {
		return p.inPlace(id, configured)
	}
	return id
}

// SaysMissing reports whether the error of an import says that no object has the planned name. Such an error names
// no resource, so it may be about a namesake in another place.
func SaysMissing(kind string, planned Attributes, message string) bool {
	p := Of(kind)
	return p.isMissing != nil && p.isMissing(kind, planned, message)
}

// Inside returns the arguments by which an object of this kind lies inside a parent of that type. There are none
// if the create of the parent may have taken over an object that existed.
func Inside(parent, kind string) []string {
	if kind == "helm_release" && unversioned(parent) == "kubernetes_namespace" {
		return []string{"namespace"}
	}
	if Of(parent).name != Of(kind).name {
		return nil
	}
	return Of(parent).containers[unversioned(parent)]
}

// hiddenStep is a step of a create that can be cut off without any later plan showing that.
type hiddenStep struct {
	done   string                        // what the create has then done, such as "set the password"
	onlyIf func(planned Attributes) bool // nil if every create has the step
}

// HiddenStep says what a create with these arguments has done after such a step, or nothing if it has none.
func HiddenStep(kind string, planned Attributes) string {
	step := Of(kind).hiddenSteps[unversioned(kind)]
	if step.onlyIf != nil && !step.onlyIf(planned) {
		return ""
	}
	return step.done
}

// CutOff reports whether the object itself shows that only a new create can finish it.
func CutOff(kind string, o Attributes) bool {
	p := Of(kind)
	return p.cutOff != nil && p.cutOff(o)
}

// Listing is a data source that returns the IDs of all matches. The type's own data source then reads each.
type Listing struct {
	Source string
	// Objects is the attribute with the matches, if the listing returns them whole. They may hold other people's secrets.
	Objects string
	// Gone has the values of a match's attribute "state" for which it no longer exists.
	Gone []string

	Key    string              // the argument of the type's own data source that takes an ID
	Filter string              // or else the name of its filter that does
	Tags   string              // the listing's argument for tags, unless that is "tags"
	Fixed  map[string][]string // further arguments of the listing
	// BuiltIn matches the attribute that is true for an object that the cloud makes by itself.
	BuiltIn string
}

// ListingOf returns the listing of a type whose objects need no unique name, so that several may match.
func ListingOf(kind string) (Listing, bool) {
	l, listed := Of(kind).listings[kind]
	return l, listed
}

var versionSuffix = lazyregexp.New(`_v\d[a-z\d]*$`)

// unversioned returns a type without a suffix such as _v1.
func unversioned(kind string) string { return versionSuffix().ReplaceAllString(kind, "") }

// Canonical returns one name for the types that manage the same objects, such as aws_alb and aws_lb.
func Canonical(kind string) string {
	if p := Of(kind); p.canonical != nil {
		return p.canonical(kind)
	}
	return kind
}

// squashed returns a name so that vpc_id, vpcId and VpcId are the same.
func squashed(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// inCollection reports whether a type is named after a collection such as virtualNetworks.
func inCollection(kind, collection string) bool {
	return slices.ContainsFunc(plurals(kind), func(plural string) bool { return strings.HasSuffix(plural, squashed(collection)) })
}

// plurals returns the [squashed] forms that the plural of a type may have.
func plurals(kind string) []string {
	kind = squashed(kind)
	return []string{kind, kind + "s", kind + "es", strings.TrimSuffix(kind, "y") + "ies"}
}
