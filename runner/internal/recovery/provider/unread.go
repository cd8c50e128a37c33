package provider

// BootData returns the argument of a machine that no import reads, and that only a new machine can get, or "".
func BootData(kind string) string {
	switch kind {
	case azureMachine, "azurerm_windows_virtual_machine":
		return "custom_data"
	case openstackServer:
		return "user_data"
	}
	return ""
}
