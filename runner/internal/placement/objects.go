package placement

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Object is a real object of the state, with what a refresh has found of it.
type Object struct {
	Address string
	// Configuration is the address of its provider configuration, and Dependencies has those of resources.
	Configuration string
	Dependencies  []string
	// Stored has its attributes before the refresh, and Found those afterwards. Found is nil if the object is missing.
	Stored, Found json.RawMessage
	// Skipped is true if the plan has left the object out, as with -target. It is then evidence of nothing.
	Skipped bool
}

func (o Object) isLost() bool {
	before, now := uidOf(o.Stored), uidOf(o.Found)
	return !o.Skipped && (o.Found == nil || before != "" && now != "" && before != now)
}

// provesCluster reports whether the object still has what no other cluster has: its UID, or the time at which a Helm
// release was first deployed.
func (o Object) provesCluster() bool {
	var before, now string
	switch providerOf(o.Address) {
	case "kubernetes":
		before, now = uidOf(o.Stored), uidOf(o.Found)
	case "helm":
		before, now = firstDeployed(o.Stored), firstDeployed(o.Found)
	}
	return !o.Skipped && before != "" && before == now
}

// isOtherRelease reports whether the refresh has found a Helm release of the same name, but not the same one.
func (o Object) isOtherRelease() bool {
	if o.Skipped || providerOf(o.Address) != "helm" {
		return false
	}
	before, now := firstDeployed(o.Stored), firstDeployed(o.Found)
	return before != "" && now != "" && before != now
}

// firstDeployed returns when a Helm release was installed, or "". Version 2 of the provider has its metadata in a list.
func firstDeployed(attributes json.RawMessage) string {
	type metadata struct {
		FirstDeployed json.Number `json:"first_deployed"`
	}
	var release struct{ Metadata metadata }
	var older struct{ Metadata [1]metadata }
	_, _ = json.Unmarshal(attributes, &release), json.Unmarshal(attributes, &older) // at most one of them fits
	return cmp.Or(release.Metadata.FirstDeployed, older.Metadata[0].FirstDeployed).String()
}

func uidOf(attributes json.RawMessage) string {
	var object struct{ Metadata [1]struct{ UID string } }
	_ = json.Unmarshal(attributes, &object) // most types have none
	return object.Metadata[0].UID
}

// isIn reports whether the object says that it is in one of these places. Only its identifiers count, because a policy
// or a tag may name any place.
func (o Object) isIn(places []string) bool {
	var own struct {
		ID, ARN, Region string
		Owner           string `json:"owner_id"`
	}
	_ = json.Unmarshal(o.Stored, &own) // each field is optional
	words := strings.FieldsFunc(strings.Join([]string{own.ID, own.ARN, own.Region, own.Owner}, "/"), func(r rune) bool { return r == ':' || r == '/' })
	return !o.Skipped && slices.ContainsFunc(words, func(word string) bool { return slices.Contains(places, strings.ToLower(word)) })
}

// configuration has the objects of one provider configuration, of which there is at least one.
type configuration []Object

func byConfiguration(objects []Object) (all []configuration) {
	groups := map[string]configuration{}
	for _, o := range objects {
		groups[o.Configuration] = append(groups[o.Configuration], o)
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		all = append(all, groups[name])
	}
	return all
}

func (c configuration) provider() string { return providerOf(c[0].Address) }

func (c configuration) isProven() bool { return slices.ContainsFunc(c, Object.provesCluster) }

// isHosted reports whether all objects depend on one cluster or server that the root module manages. Their provider is
// then configured from it, and follows it when it is replaced.
func (c configuration) isHosted() bool {
	return slices.ContainsFunc(c[0].Dependencies, func(at string) bool {
		return c.mayRunOn(at) && !slices.ContainsFunc(c, func(o Object) bool { return !slices.Contains(o.Dependencies, at) })
	})
}

// mayRunOn is like [isHost], for a dependency that may serve the objects as well as their provider. Kubernetes objects
// often depend on a database or a machine whose address they hold, so for them only a Kubernetes cluster counts.
func (c configuration) mayRunOn(at string) bool {
	isInCluster := c.provider() == "kubernetes" || c.provider() == "helm" || c.provider() == "kubectl"
	return isHost(at, c.provider()) && (!isInCluster || clusterType().MatchString(address.Type(at)))
}

var (
	hostType    = lazyregexp.New(`_(cluster|instance|server)$`)
	clusterType = lazyregexp.New(`(^|_)(kubernetes|k8s|eks|lke|sks|rke|container|containerengine|kind|k3d|minikube|rancher2)_cluster$`)
)

// isHost reports whether a resource may be what a provider works in. The account of a cloud is in no such thing.
func isHost(at, provider string) bool {
	isCloud := provider != "kubernetes" && IsKnown(provider)
	isManaged := !strings.HasPrefix(address.InModule(at), "data.")
	return !isCloud && isManaged && providerOf(at) != provider && hostType().MatchString(address.Type(at))
}

func (c configuration) addresses(match func(Object) bool) (all []string) {
	for _, o := range c {
		if match(o) {
			all = append(all, o.Address)
		}
	}
	return all
}
