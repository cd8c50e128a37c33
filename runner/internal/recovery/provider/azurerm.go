package provider

import (
	"net/url"
	"path"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// azurerm describes the Azure provider. It lists no containers, because an Azure resource refers to its parent by name,
// and the journal has only the parent's ID.
var azurerm = Provider{
	name:      "azurerm",
	newReader: func(s *sink) reader { return &azureReader{sink: s, steps: waiting[azureStep]{}} },
	sure:      inCollection,
	untyped:   true,
	keys:      []string{"id"},
	likelyIDs: []string{"id"},
	importID:  azureImportID,
	isMissing: isAzureMachineMissing,
	places:    []string{"resource_group_name"},

	statuses:        map[string]statusRule{everyType: {}},
	newStatusReader: func(s statuses) reader { return &azureStatusReader{statuses: s} },
	statusKeys:      azureStatusKeys,
}

const azureMachine = "azurerm_linux_virtual_machine"

// azureAssociations maps each association type of a network interface to the end of its import ID, which follows the
// interface's ID.
var azureAssociations = map[string]template{
	"azurerm_network_interface_application_security_group_association": "|{application_security_group_id}",
	"azurerm_network_interface_backend_address_pool_association":       "/ipConfigurations/{ip_configuration_name}|{backend_address_pool_id}",
	"azurerm_network_interface_security_group_association":             "|{network_security_group_id}",
}

func azureImportID(kind string, a, _ Attributes) string {
	if rest := azureAssociations[kind]; rest != "" {
		return ("{network_interface_id}" + rest).fill(a, a)
	}
	// A machine is in the subscription of its network interface, but may be in another resource group.
	subscription, _, found := strings.Cut(a["network_interface_ids.0"], "/resourceGroups/")
	rest := template("/resourceGroups/{resource_group_name}/providers/Microsoft.Compute/virtualMachines/{name}").fill(a, a)
	if kind != azureMachine || !found || rest == "" {
		return ""
	}
	return subscription + rest
}

func isAzureMachineMissing(kind string, planned Attributes, message string) bool {
	namesIt := strings.Contains(message, `Virtual Machine Name: "`+planned["name"]+`"`)
	return kind == azureMachine && namesIt && strings.Contains(message, "unexpected status 404")
}

// azureIdentifiers returns the identifiers of the object at a URL path of the Azure API. The path is the resource's ID,
// except for diagnostic settings and role definitions, for which the provider composes an ID of its own.
func azureIdentifiers(at string) Attributes {
	const roles = "/providers/Microsoft.Authorization/roleDefinitions/"
	if target, name, found := strings.Cut(at, "/providers/Microsoft.Insights/diagnosticSettings/"); found {
		return Attributes{"id": target + "|" + name, "name": name}
	}
	if scope, id, found := strings.Cut(at, roles); found {
		subscription, _, _ := strings.Cut(scope, "/resourceGroups/")
		return Attributes{"id": subscription + roles + id + "|" + scope, "role_definition_id": id}
	}
	return Attributes{"id": at, "name": path.Base(at)}
}

// azureStep is how far the provider has got with the create of one object. Azure uses PUT for both creates and updates,
// so a PUT counts as a create only if the provider has just found that the object does not exist.
type azureStep int

const (
	azureMissing azureStep = iota + 1 // the last answer was 404
	azurePutting                      // after that 404, a PUT was sent and is not answered yet
)

// azureReader finds receipts in the Azure provider's log. Each line of a logged request or response arrives as a
// separate message.
type azureReader struct {
	*sink
	steps waiting[azureStep] // by the object's URL path
	open  int                // The number of responses whose status line has not come yet. Two provider processes can log at once.
	about string             // the URL path that the next status line belongs to, or "" if that is uncertain
}

var (
	azureRequest = lazyregexp.New(`^([A-Z]+) (/subscriptions/[^?\s]+)\S* HTTP/[\d.]+$`)
	azureAnswer  = lazyregexp.New(`^\[DEBUG\] AzureRM Response for https://[^/]+(/[^?\s]*)\S*: ?$`)
	azureStatus  = lazyregexp.New(`^HTTP/[\d.]+ (\d{3})`)
)

func (a *azureReader) read(message string) {
	if m := azureRequest().FindStringSubmatch(message); m != nil {
		if step, _ := a.steps.take(m[2]); step != 0 && m[1] == "PUT" {
			a.steps.put(m[2], azurePutting)
		}
	}
	if m := azureAnswer().FindStringSubmatch(message); m != nil {
		a.about = ""
		a.open++
		if a.open == 1 {
			a.about = m[1]
		}
	}
	if m := azureStatus().FindStringSubmatch(message); m != nil && a.open > 0 {
		a.answered(a.about, m[1])
		a.about, a.open, a.understood = "", a.open-1, true
	}
}

func (a *azureReader) answered(at, status string) {
	switch step, _ := a.steps.take(at); {
	case step != azurePutting && status == "404":
		a.steps.put(at, azureMissing)
	case step != azurePutting:
	case status[0] == '2':
		id, _ := url.PathUnescape(at)
		a.accept(at, path.Base(path.Dir(id)), azureIdentifiers(strings.Clone(id)))
	default: // the PUT has failed, and the provider may send it again
		a.steps.put(at, azureMissing)
	}
}
