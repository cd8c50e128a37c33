package provider

import "github.com/captf/captf-runner/internal/text/lazyregexp"

// SucceedsAtStop reports whether the provider reports a create of this type as successful when a signal interrupts it.
// The provider then saves the cloud's pending operation in the state, and skips the remaining steps of the create.
func SucceedsAtStop(kind string) bool {
	return kind == "google_container_cluster" || kind == "google_container_node_pool"
}

// CancelsUpdates reports whether the provider of a type is known to cancel all running updates when a signal interrupts
// the runtime. Many other providers ignore the interruption, and finish their updates in time.
func CancelsUpdates(kind string) bool { return Of(kind) == &aws || Of(kind) == &azurerm }

// upsert matches the calls of AWS that also change an object which exists.
var upsert = lazyregexp.New(`^(Put|Set|Change|Authorize)`)

// UpdatesLookLikeCreates reports whether an update of this type may get a receipt too.
func UpdatesLookLikeCreates(kind string) bool { return upsert().MatchString(awsTypes[kind].calls) }
