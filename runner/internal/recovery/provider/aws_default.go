package provider

// BuiltIn describes a type whose create makes no object, but takes over one that comes with a parent.
type BuiltIn struct {
	Parent          string // its type
	ImportsByParent bool   // the parent's ID is the import ID

	argument, ofParent string // the argument that has the value of this attribute of the parent
}

var builtIns = map[string]BuiltIn{
	"aws_default_network_acl":    {Parent: "aws_vpc", argument: "default_network_acl_id", ofParent: "default_network_acl_id"},
	"aws_default_route_table":    {Parent: "aws_vpc", argument: "default_route_table_id", ofParent: "default_route_table_id", ImportsByParent: true},
	"aws_default_security_group": {Parent: "aws_vpc", argument: "vpc_id", ofParent: "id"},
}

// BuiltInOf returns the description of such a type.
func BuiltInOf(kind string) (BuiltIn, bool) {
	b, listed := builtIns[kind]
	return b, listed
}

// ComesWith reports whether a create with these arguments takes over the object of this parent.
func (b BuiltIn) ComesWith(planned, parent Attributes) bool {
	return planned[b.argument] != "" && planned[b.argument] == parent[b.ofParent]
}

// IsDefaultGroup reports whether an object that a search for this type has found is the security group that comes with
// each VPC. No create can make one with its name.
func IsDefaultGroup(kind string, o Attributes) bool {
	return kind == "aws_security_group" && o["name"] == "default"
}
