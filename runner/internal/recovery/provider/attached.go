package provider

import "strings"

// SecretVersion is the type of a version of a Google secret.
const SecretVersion = "google_secret_manager_secret_version"

// ParentOf returns the type of the object whose delete also removes an object of this kind, and its planned ID.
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

// IsAttachment reports whether a type only puts its parent into a group. Its create has no receipt.
func IsAttachment(kind string) bool { return azureAssociations[kind] != "" || kind == googleMembership }

// MayAppearLate reports whether the entry of a missing object has to stay until its create was repeated.
func MayAppearLate(kind string) bool {
	return IsAttachment(kind) || kind == googleMachine || kind == azureMachine
}
