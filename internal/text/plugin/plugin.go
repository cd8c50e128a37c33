// Package plugin knows what the runtimes say about their calls to a provider.
package plugin

// BrokeOff reports whether the summary of an error says that a provider has not answered a call, mostly because it has
// died. Such an error names the resource if the provider speaks version 5 of the plugin protocol, as aws does, and
// otherwise does not.
func BrokeOff(summary string) bool {
	return summary == "Plugin did not respond" || summary == "Request cancelled" || summary == "Plugin error"
}
