package provider

import (
	"net/url"
	"path"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Objects name their parents here, and the journal has only a parent's ID. So no type is a container.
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

// azureAssociations has what follows the interface's ID in the import ID of each.
var azureAssociations = map[string]template{
	"azurerm_network_interface_application_security_group_association": "|{application_security_group_id}",
	"azurerm_network_interface_backend_address_pool_association":       "/ipConfigurations/{ip_configuration_name}|{backend_address_pool_id}",
	"azurerm_network_interface_security_group_association":             "|{network_security_group_id}",
}

func azureImportID(kind string, a, _ Attributes) string {
	if rest := azureAssociations[kind]; rest != "" {
		return ("{network_interface_id}" + rest).fill(a, a)
	}
	// A machine has the subscription of its interface, but may be in another group.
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

// azureIdentifiers returns those of the object at a path. For two types the provider has an ID of its own.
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

// azureStep is how far the provider has got with one object. A PUT also updates, so it counts as a
// create only if the provider has just found that the object does not exist.
type azureStep int

const (
	azureMissing azureStep = iota + 1 // the last answer was 404
	azurePutting                      // and a PUT is on its way
)

// azureReader follows requests and answers, of which each line is a message of its own.
type azureReader struct {
	*sink
	steps waiting[azureStep] // by ID
	open  int                // answers whose status has not come yet; two processes can write at once
	about string             // the ID that the next status is about, or "" if that is in doubt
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
	default: // the provider may send it again
		a.steps.put(at, azureMissing)
	}
}
