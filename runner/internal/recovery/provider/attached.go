package provider

import "strings"

// SecretVersion is the type of a version of a Google secret.
const SecretVersion = "google_secret_manager_secret_version"

// ParentOf returns the type and the planned ID of the parent of an object, which is the object whose deletion also
// removes this one. Both are "" if no parent is known for the type.
func ParentOf(kind string, planned Attributes) (parent, id string) {
	switch {
	case azureAssociations[kind] != "":
		return "azurerm_network_interface", planned["network_interface_id"]
	case kind == googleMembership:
		link := planned["instance"]
		return googleMachine, link[strings.Index(link, "/projects/")+1:]
	case kind == SecretVersion:
		return "google_secret_manager_secret", planned["secret"]
	}
	return "", ""
}

// IsAttachment reports whether a resource type only adds its parent (see [ParentOf]) to a group, such as a network
// interface to a backend pool. The create of an attachment leaves no receipt.
func IsAttachment(kind string) bool { return azureAssociations[kind] != "" || kind == googleMembership }

// MayAppearLate reports whether an object of this type may still appear after a recovery has found it missing. Its
// journal entry then has to stay until the create has been repeated.
func MayAppearLate(kind string) bool {
	return IsAttachment(kind) || kind == googleMachine || kind == azureMachine
}
