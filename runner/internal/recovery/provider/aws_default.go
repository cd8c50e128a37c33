package provider

// BuiltIn describes a resource type whose create makes no new object. It takes over an object that AWS creates together
// with a parent, such as the default security group of a VPC.
type BuiltIn struct {
	Parent          string // the resource type of the parent
	ImportsByParent bool   // the parent's ID is the import ID

	// The field argument names an argument of the resource, and ofParent names an attribute of the parent. The resource
	// belongs to a parent if the two have the same value.
	argument, ofParent string
}

var builtIns = map[string]BuiltIn{
	"aws_default_network_acl":    {Parent: "aws_vpc", argument: "default_network_acl_id", ofParent: "default_network_acl_id"},
	"aws_default_route_table":    {Parent: "aws_vpc", argument: "default_route_table_id", ofParent: "default_route_table_id", ImportsByParent: true},
	"aws_default_security_group": {Parent: "aws_vpc", argument: "vpc_id", ofParent: "id"},
}

// BuiltInOf returns the [BuiltIn] of a resource type, or false if the type creates objects of its own.
func BuiltInOf(kind string) (BuiltIn, bool) {
	b, listed := builtIns[kind]
	return b, listed
}

// ComesWith reports whether a create with the planned arguments takes over the object that came with this parent.
func (b BuiltIn) ComesWith(planned, parent Attributes) bool {
	return planned[b.argument] != "" && planned[b.argument] == parent[b.ofParent]
}

// IsDefaultGroup reports whether an object that a search for this type has found is the security group that comes with
// each VPC. No create can make a group with its name, which is "default".
func IsDefaultGroup(kind string, o Attributes) bool {
	return kind == "aws_security_group" && o["name"] == "default"
}
