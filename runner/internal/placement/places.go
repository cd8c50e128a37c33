// Package placement decides whether a run has a valid login for the wrong place. Such a run fails in no way: it finds
// none of the state's objects, or other objects of the same names. The package does no I/O.
//
// The package uses these words:
//
//   - A place is an account, a region, a subscription, a project or an API server. The providers' debug log names them,
//     but does not say which provider configuration works in which. Where the log is silent, see [Configured].
//   - The places of a kind have moved if a recorded one is gone, and a new one has come. One without the other is a
//     configuration less, or one more.
//   - An object is lost if a refresh does not find it, or finds it with another UID.
package placement

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// The kinds of places. Each begins with the name of its provider, and is stored as it is.
//
// An account and a region are two kinds, because a role or a DNS zone is in no region.
const (
	Account      = "aws account"
	Region       = "aws region"
	Subscription = "azurerm subscription"
	Project      = "google project"
	Server       = "kubernetes server"

	// These come from the configuration, and the others from the log.
	ConfiguredRegion       = "aws configured region"
	ConfiguredSubscription = "azurerm configured subscription"
)

var (
	loggedKinds = []string{Account, Region, Subscription, Project, Server}
	kinds       = append(slices.Clip(loggedKinds), ConfiguredRegion, ConfiguredSubscription)
)

// Places has the sorted places of each kind. Its lists are never changed.
type Places map[string][]string

// IsKnown reports whether a provider of this name has places.
func IsKnown(provider string) bool { return len(kindsOf(provider)) > 0 }

func kindsOf(provider string) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !strings.HasPrefix(kind, provider+" ") })
}

// providerOf returns the name of the provider of a resource.
func providerOf(at string) string {
	name, _, _ := strings.Cut(address.Type(at), "_")
	return name
}

// IsNew reports whether a place may have come in exchange for one of p.
func (p Places) IsNew(kind, place string) bool {
	return len(p[kind]) > 0 && !slices.Contains(p[kind], place)
}

// HaveMoved reports whether the places of any kind have moved from p to now.
func (p Places) HaveMoved(now Places) bool { return len(p.moves(now, kinds)) > 0 }

// ReplacedBy returns p, with the places of now for each kind of which now has any.
func (p Places) ReplacedBy(now Places) Places {
	if len(now) == 0 {
		return p
	}
	replaced := maps.Collect(maps.All(p))
	maps.Copy(replaced, now)
	return replaced
}

// move is an exchange of places.
type move struct {
	kind        string
	gone, added []string
}

func (m move) String() string {
	return fmt.Sprintf("the %s is %s, but was %s", m.kind, strings.Join(m.added, " and "), strings.Join(m.gone, " and "))
}

func (p Places) moves(now Places, ofKinds []string) (all []move) {
	for _, kind := range ofKinds {
		if m := (move{kind, without(p[kind], now[kind]), without(now[kind], p[kind])}); len(m.gone) > 0 && len(m.added) > 0 {
			all = append(all, m)
		}
	}
	return all
}

// areAllIn reports whether a provider still works in all the places that p has for it. It is false if p and now cannot
// be compared for one of the provider's kinds of places.
func (p Places) areAllIn(now Places, provider string) bool {
	for _, kind := range loggedKindsOf(provider) {
		shared := p.sharedSources(now, kind)
		isGone := func(source string) bool { return len(without(p[source], now[source])) > 0 }
		if len(shared) == 0 || slices.ContainsFunc(shared, isGone) {
			return false
		}
	}
	return IsKnown(provider)
}

// hasUnseen reports whether p has a place of a provider that cannot be checked, because now has no comparable place.
func (p Places) hasUnseen(now Places, provider string) bool {
	return slices.ContainsFunc(loggedKindsOf(provider), func(kind string) bool { return p.isUnseen(now, kind) })
}

func (p Places) isUnseen(now Places, kind string) bool {
	return len(p.sharedSources(p, kind)) > 0 && len(p.sharedSources(now, kind)) == 0
}

// sharedSources returns the kinds from [sourcesOf] for which both p and now have places.
func (p Places) sharedSources(now Places, kind string) []string {
	return slices.DeleteFunc(sourcesOf(kind), func(source string) bool { return len(p[source]) == 0 || len(now[source]) == 0 })
}

func loggedKindsOf(provider string) []string {
	return slices.DeleteFunc(kindsOf(provider), func(kind string) bool { return !slices.Contains(loggedKinds, kind) })
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(place string) bool { return slices.Contains(some, place) })
}
