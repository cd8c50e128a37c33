package explain

import (
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// address returns the address of the resource.
func (r rawResource) address() string { return address.Resource(r.Module, r.Mode, r.Type, r.Name) }

// address returns the address of the instance as a person writes it in a command.
func (i rawInstance) address(resource string) string { return address.Instance(resource, i.IndexKey) }

// providerName removes the module and the quotes from
// provider["registry.opentofu.org/hashicorp/null"].alias.
func providerName(config string) string {
	_, rest, ok := strings.Cut(config, `provider["`)
	if !ok {
		return config
	}
	name, alias, _ := strings.Cut(rest, `"]`)
	return name + alias
}

// runtimeOf returns the runtime whose default registry a provider comes from, or "".
func runtimeOf(provider string) string {
	host, _, _ := strings.Cut(provider, "/")
	switch host {
	case "registry.opentofu.org":
		return "OpenTofu"
	case "registry.terraform.io":
		return "Terraform"
	}
	return ""
}
