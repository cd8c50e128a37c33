// Package plugin knows what the runtimes say about their calls to a provider.
package plugin

import "strings"

const (
	noResponse = "Plugin did not respond"
	cancelled  = "Request cancelled"
)

// BrokeOff reports whether the summary of an error says that a provider has not answered a call, mostly because it has
// died. Such an error names the resource if the provider speaks version 5 of the plugin protocol, as aws does, and
// otherwise does not.
func BrokeOff(summary string) bool {
	return summary == noResponse || summary == cancelled || summary == "Plugin error"
}

// Died reports whether an error of a run that nobody has stopped shows that the process of a provider has ended.
// If that happens while the runtime loads the schemas, only the detail says so, and its text may be wrapped.
func Died(summary, detail string) bool {
	return summary == cancelled || strings.Contains(strings.Join(strings.Fields(summary+" "+detail), " "), noResponse)
}
