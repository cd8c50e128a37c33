package provider

// BootData returns the name of the argument with a machine's boot data, if an import cannot read it and a change
// replaces the machine. It returns "" for all other resource types.
func BootData(kind string) string {
	switch kind {
	case azureMachine, "azurerm_windows_virtual_machine":
		return "custom_data"
	case openstackServer:
		return "user_data"
	}
	return ""
}
