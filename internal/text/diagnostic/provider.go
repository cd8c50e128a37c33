package diagnostic

import "strings"

const (
	noResponse = "Plugin did not respond"
	cancelled  = "Request cancelled"
)

// ProviderBrokeOff reports whether the summary of an error says that a provider has not answered a call, mostly because it has
// died. Such an error names the resource if the provider speaks version 5 of the plugin protocol, as aws does, and
// otherwise does not.
func ProviderBrokeOff(summary string) bool {
	return summary == noResponse || summary == cancelled || summary == "Plugin error"
}

// ProviderDied reports whether an error shows that the process of a provider has ended. It is only valid for a run that nobody
// has interrupted. If the provider dies while Terraform loads the schemas, only the error's detail says so, and that
// text may be wrapped over several lines.
func ProviderDied(summary, detail string) bool {
	return summary == cancelled || strings.Contains(strings.Join(strings.Fields(summary+" "+detail), " "), noResponse)
}
