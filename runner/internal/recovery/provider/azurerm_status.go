package provider

import (
	"cmp"
	"net/url"
	"strings"
)

var provisioningState = statusField{
	path: "properties.provisioningState",
	busy: "Accepted Activating Creating InProgress Migrating Pending Provisioning ResolvingDNS Scaling Starting Stopping Updating " +
		"Upgrading UpgradingNodeImageVersion Waiting ConfiguringAAD UpgradingRedisServerVersion UpdatingManagedIdentity",
	ready:    "Succeeded",
	failed:   "Failed Canceled",
	degraded: "Cancelled",
}

var azureServerState = statusField{"properties.state", "Creating Provisioning Restarting Starting Updating", "Ready", "", ""}

// azureOwnStatuses has the status field of the Azure API types that have no provisioningState. The keys are in lower
// case.
var azureOwnStatuses = map[string]statusField{
	"microsoft.dbformysql/flexibleservers":      azureServerState,
	"microsoft.dbforpostgresql/flexibleservers": azureServerState,
	"microsoft.sql/servers":                     azureServerState,
	"microsoft.sql/servers/databases":           {"properties.status", "Creating Copying Restoring Resuming Scaling Recovering Starting OnlineChangingDwPerformanceTiers", "Online", "", ""},
}

func azureStatusOf(object *element) Status {
	field := cmp.Or(azureOwnStatuses[strings.ToLower(object.get("type"))], provisioningState)
	return field.status(object.get(field.path))
}

func azureStatusKeys(_ string, o Attributes) []string {
	if o["name"] == "" { // an association has the ID of the object that it edits, and no name
		return nil
	}
	return []string{strings.ToLower(o["id"])}
}

// azureStatusReader collects statuses from the Azure provider's log. It uses a response only if the body is the object
// that the URL names. Some services write a body on one line, and others indent it.
type azureStatusReader struct {
	statuses statuses
	id       string // the ID of the object that the current response is about, or "" to skip the response
	body     []byte
}

func (a *azureStatusReader) read(message string) {
	if m := azureAnswer().FindStringSubmatch(message); m != nil {
		a.id, _ = url.PathUnescape(m[1])
		if a.body != nil { // the previous body has not ended, so two processes are logging at once
			a.id = ""
		}
		a.body = nil
		return
	}
	inBody := a.body != nil || strings.HasPrefix(message, "{")
	if a.id == "" || !inBody {
		return
	}
	a.body = append(a.body, message+"\n"...)
	continues := message == "{" || strings.HasPrefix(message, " ")
	if continues && len(a.body) < maxEntry {
		return
	}
	object := parseDocument(string(a.body))
	if strings.EqualFold(object.get("id"), a.id) {
		a.statuses.put(strings.ToLower(a.id), azureStatusOf(object))
	}
	a.id = ""
	a.body = nil
}
