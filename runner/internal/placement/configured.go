package placement

import "slices"

// Configured is what the providers' blocks and the environment say about their places. It stands in for a log that does
// not name them: azurerm 5 sends no request when it starts, and aws with sts_region logs in at that region, whichever
// it works in.
type Configured struct {
	// Places has the kinds [ConfiguredRegion] and [ConfiguredSubscription].
	Places Places
	// Unread has those of the two kinds whose value the runner cannot see for some provider configuration, because it
	// comes from a data source or a profile, for example.
	Unread []string
}

// configuredKinds maps a kind of place that the log names to the kind that the configuration names. The two are never
// compared with each other, because either may know of a provider configuration that the other lacks.
var configuredKinds = map[string]string{Region: ConfiguredRegion, Subscription: ConfiguredSubscription}

// sourcesOf returns the kinds under which a place may be recorded: the given kind from the log, and its configured
// counterpart, if it has one.
func sourcesOf(kind string) []string {
	if configured, has := configuredKinds[kind]; has {
		return []string{kind, configured}
	}
	return []string{kind}
}

// Trusts reports whether a place in the log is one where a provider works. A logged region might be just the one in
// which aws logs in to STS.
func (c Configured) Trusts(kind, place string) bool {
	hasOwnSTS := len(c.Places[ConfiguredRegion]) > 0 || slices.Contains(c.Unread, ConfiguredRegion)
	return kind != Region || !hasOwnSTS || slices.Contains(c.Places[ConfiguredRegion], place)
}

// Unshown returns the kinds of places that these providers have, but that the run cannot check. Either nothing shows
// such a place, or the last apply has recorded it from the log and now only the configuration shows it, or the reverse.
// The argument seen has the places of the log and of the configuration.
func (c Configured) Unshown(providers []string, recorded, seen Places) (unshown []string) {
	for _, kind := range []string{Account, Region, Subscription} {
		isUsed := slices.ContainsFunc(providers, func(provider string) bool { return slices.Contains(kindsOf(provider), kind) })
		configured := configuredKinds[kind]
		isUnread := slices.Contains(c.Unread, configured)
		isLogged := len(seen[kind]) > 0 && (kind != Region || !isUnread) // see [Configured.Trusts]
		isConfigured := len(seen[configured]) > 0 && !isUnread
		if isUsed && (!isLogged && !isConfigured || recorded.isUnseen(seen, kind)) {
			unshown = append(unshown, kind)
		}
	}
	return unshown
}
