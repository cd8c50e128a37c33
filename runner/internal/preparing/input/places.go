package input

import (
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/placement"
)

var (
	subscriptionID = lazyregexp.New(`subscription_id`)
	stsRegion      = lazyregexp.New(`sts_region`)
)

// ConfiguredPlaces returns the subscriptions of azurerm, and the regions of aws if its log may name the region of STS
// instead. Call it after [Root.InspectModules].
func (r *Root) ConfiguredPlaces() (c placement.Configured) {
	isInstalled := func(kind string) bool {
		return slices.ContainsFunc(r.dir.Providers(), func(source string) bool { return path.Base(source) == kind })
	}
	if isInstalled("azurerm") {
		providers := []*usage.Provider{{}}
		if r.Mentions(subscriptionID()) {
			providers = inEffect(r.facts().Providers, "azurerm")
		}
		r.addPlaces(&c, placement.ConfiguredSubscription, settings{[]string{"ARM_SUBSCRIPTION_ID"}, []string{"subscription_id"}}, providers)
	}
	if isInstalled("aws") && r.Mentions(stsRegion()) {
		providers := inEffect(r.facts().Providers, "aws")
		hasOwnSTS := func(p *usage.Provider) bool {
			return len(r.valuesOf(settings{arguments: []string{"sts_region"}}, p)) > 0
		}
		if slices.ContainsFunc(providers, hasOwnSTS) {
			r.addPlaces(&c, placement.ConfiguredRegion, settings{[]string{"AWS_REGION", "AWS_DEFAULT_REGION"}, []string{"region"}}, providers)
		}
	}
	return c
}

// addPlaces adds the places of one kind that some provider configurations get from their settings.
func (r *Root) addPlaces(c *placement.Configured, kind string, from settings, providers []*usage.Provider) {
	var places []string
	for _, p := range providers {
		if values := r.valuesOf(from, p); len(values) == 1 && values[0] != unknownValue {
			places = append(places, strings.ToLower(values[0]))
		}
	}
	if len(places) < len(providers) {
		c.Unread = append(c.Unread, kind)
	}
	if len(places) > 0 {
		slices.Sort(places)
		c.Places = c.Places.ReplacedBy(placement.Places{kind: slices.Compact(places)})
	}
}
