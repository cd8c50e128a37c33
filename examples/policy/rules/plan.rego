package plan

# The rules read resource_changes, because that lists the resources of every module.

default is_public(_) := false

is_public(resource) if resource.change.after.input == "public"

deny contains message if {
	some resource in input.resource_changes
	is_public(resource)
	message := sprintf("%s must not be public", [resource.address])
}

warn contains message if {
	some resource in input.resource_changes
	"delete" in resource.change.actions
	message := sprintf("%s will be deleted", [resource.address])
}
