// Package provider holds all that a recovery knows about particular Terraform providers: how to read receipts and
// statuses from each provider's debug log, how its import IDs are composed, and what its arguments mean. It does no
// I/O.
//
// The package uses these words:
//
//   - The runtime is the program terraform or tofu, and the root is the root module.
//   - An object is the real thing that a provider creates for a resource. A parameter named kind is a resource type.
//   - A receipt is a record, taken from a provider's log, that a cloud has accepted a create.
//   - The identifiers of a receipt are the attributes of the new object that the log shows, such as its ID or name.
//   - An answer is an HTTP response of a cloud, as the log shows it.
//   - A status says whether the cloud is still working on an object.
//   - A place is an argument that says where an object is, such as its region.
//
// Each provider has a file with a [Provider], which is listed in the variable known. Any other provider gets the
// general rules, and has no receipts.
package provider

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Attributes holds the values of an object or of a planned resource as text, by their path, such as metadata.0.name.
type Attributes = map[string]string

// Provider describes one Terraform provider. It applies to the resource types that start with its name. Every field but
// name is optional.
type Provider struct {
	name string
	// canonical is [Canonical], for a provider that has several names for one type.
	canonical func(kind string) string

	// newReader returns the reader that finds receipts in the provider's log.
	newReader func(*sink) reader
	// onlyTypes lists the resource types that have receipts. Nil means that any type may have them.
	onlyTypes []string
	// sure reports whether ofReceipt, the type in a receipt, certainly stands for the resource type kind. The field
	// untyped is set if the log has only the cloud's own names for types. A receipt may then belong to a resource type
	// although the function sure returns false.
	sure    func(kind, ofReceipt string) bool
	untyped bool
	// keys lists the attributes whose value is globally unique, such as arn.
	keys []string
	// unique reports whether an attribute that is not in keys has a value that cannot occur in another account or
	// cluster.
	unique func(path, value string) bool
	// importID composes the import ID of an object from its attributes, or returns "". The argument planned has the
	// arguments of the create, for the parts of the ID that the log does not show.
	importID func(kind string, a, planned Attributes) string
	// isMissing implements [SaysMissing], for the types whose import reports a missing object with an error of its own.
	isMissing func(kind string, planned Attributes, message string) bool
	// likelyIDs are the identifiers of a receipt that may be the import ID if none can be composed.
	likelyIDs []string
	// withPlace adds the resource's configured place, such as its region, to an import ID. The import would otherwise
	// look only where the provider's configuration points.
	withPlace func(id string, configured Attributes) string

	tags   string   // the argument for tags, unless that is "tags"
	places []string // the arguments within which a name is unique, apart from commonPlaces
	// By type, the argument with the object's name, where the general rule of [IsName] fails.
	names map[string]string
	// containers has the parent types for [Inside]. A type is listed only if its create always makes a new object, and
	// never takes over an existing one. The values are the arguments by which a child refers to the parent, such as
	// vpc_id.
	containers map[string][]string
	// hiddenSteps has the types whose create has steps that no later plan shows.
	hiddenSteps map[string]hiddenStep
	// cutOff reports whether an object's attributes show that its create was interrupted, and that no update can finish
	// it.
	cutOff   func(o Attributes) bool
	listings map[string]Listing
	// neverReturned has the result of [NeverReturned], by type.
	neverReturned map[string][]string

	// statuses says where the status of each resource type can be read. newStatusReader returns the reader that finds
	// statuses in the provider's log. statusKeys returns the keys under which that reader may have stored the status of
	// an object.
	statuses        map[string]statusRule
	newStatusReader func(statuses) reader
	statusKeys      func(kind string, o Attributes) []string
	// statusInError extracts the status of the object with this ID from the error of a failed read. It returns the
	// status as attributes, or nil.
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

// ofPlugin returns the provider for a plugin name. It treats google-beta as google.
func ofPlugin(name string) *Provider { return Of(strings.TrimSuffix(name, "-beta")) }

// Readable reports whether this package can find receipts in the log of a provider, given its source address.
func Readable(source string) bool { return ofPlugin(path.Base(source)).newReader != nil }

// HasReceipts reports whether the create of a type may leave a receipt.
func HasReceipts(kind string) bool {
	p := Of(kind)
	return p.newReader != nil && (p.onlyTypes == nil || slices.Contains(p.onlyTypes, kind))
}

// Name returns the prefix of the provider's resource types, such as "aws".
func (p *Provider) Name() string { return p.name }

// Tags returns the argument that holds the tags of an object.
func (p *Provider) Tags() string { return cmp.Or(p.tags, "tags") }

var commonPlaces = []string{"region", "zone", "location", "project", "account_id", "namespace"}

// IsPlace reports whether an argument says where an object is, such as its region.
func (p *Provider) IsPlace(path string) bool {
	return slices.Contains(commonPlaces, path) || slices.Contains(p.places, path)
}

// IsKey reports whether the value of an attribute is globally unique, as an ARN is.
func (p *Provider) IsKey(path string) bool { return slices.Contains(p.keys, path) }

// IsName reports whether an argument holds the object's own name. For example, cluster_name is the name of an
// aws_eks_cluster, but not of an aws_eks_addon.
func IsName(kind, path string) bool {
	kind = unversioned(kind)
	if name, listed := Of(kind).names[kind]; listed {
		return path == name
	}
	noun := strings.TrimSuffix(strings.TrimSuffix(path, "_name"), "_identifier")
	return path == "name" || path == "metadata.0.name" || path == "identifier" || noun != path && strings.HasSuffix(kind, "_"+noun)
}

// ImportID composes the import ID of an object from its attributes. It returns "" if no rule is known for the type, or
// if an attribute is missing.
func ImportID(kind string, a Attributes) string {
	if p := Of(kind); p.importID != nil {
		return p.importID(kind, a, a)
	}
	return ""
}

// WithPlace adds to an import ID the place that these configured arguments name, if the provider needs that.
func WithPlace(kind, id string, configured Attributes) string {
	if p := Of(kind); p.withPlace != nil {
		return p.withPlace(id, configured)
	}
	return id
}

// SaysMissing reports whether the error of an import says that no object has the planned name. The error names no
// resource address, so it may be about another resource with the same name, for example in another cluster.
func SaysMissing(kind string, planned Attributes, message string) bool {
	p := Of(kind)
	return p.isMissing != nil && p.isMissing(kind, planned, message)
}

// Inside returns the arguments by which a child refers to the parent that contains it, such as the vpc_id of a subnet.
// The parameter kind is the child's resource type, and parent is the parent's. It returns nil unless the parent's
// create is known to make a new object: the children of an object that was only taken over could be somebody else's.
func Inside(parent, kind string) []string {
	if kind == "helm_release" && unversioned(parent) == "kubernetes_namespace" {
		return []string{"namespace"}
	}
	if Of(parent).name != Of(kind).name {
		return nil
	}
	return Of(parent).containers[unversioned(parent)]
}

// hiddenStep is a late step of a create. If the create is interrupted before it, no later plan shows that it is
// missing.
type hiddenStep struct {
	done   string                        // the step in words, such as "set the password"
	onlyIf func(planned Attributes) bool // nil if every create has the step
}

// HiddenStep describes the step of a create that an interruption can skip without any later plan showing it, such as
// "set the password". It returns "" if a create with the planned arguments has no such step.
func HiddenStep(kind string, planned Attributes) string {
	step := Of(kind).hiddenSteps[unversioned(kind)]
	if step.onlyIf != nil && !step.onlyIf(planned) {
		return ""
	}
	return step.done
}

// CutOff reports whether an object's attributes show that its create was interrupted, and that only a new create can
// finish it. An example is a Helm release in the status pending-install.
func CutOff(kind string, o Attributes) bool {
	p := Of(kind)
	return p.cutOff != nil && p.cutOff(o)
}

// Listing describes a data source that returns the IDs of all matching objects, such as aws_instances. The resource
// type's own data source, such as aws_instance, then reads each object.
type Listing struct {
	Source string
	// Objects is the attribute with the matches, if the listing returns them whole. They may hold other people's secrets.
	Objects string
	// Gone lists the values of a match's attribute "state" which mean that the object is deleted, or being deleted.
	Gone []string

	Key    string              // the argument of the type's own data source that takes an ID
	Filter string              // if Key is empty, the name of that data source's filter that takes an ID
	Tags   string              // the listing's argument for tags, unless that is "tags"
	Fixed  map[string][]string // further arguments of the listing
	// BuiltIn matches the attribute that is true for an object that the cloud makes by itself.
	BuiltIn string
}

// ListingOf returns the [Listing] of a resource type, if it has one. These are types whose objects need no unique name,
// so that a search may find several.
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

// squashed returns a name in lower case and without underscores, so that vpc_id, vpcId and VpcId are equal.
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
