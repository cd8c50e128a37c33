package provider

import "github.com/captf/captf-runner/internal/text/lazyregexp"

// SucceedsAtStop reports whether the provider reports a create of this type as complete when it is cancelled. It
// saves the cloud's operation, and leaves out the steps that would have followed.
func SucceedsAtStop(kind string) bool {
	return kind == "google_container_cluster" || kind == "google_container_node_pool"
}

// CancelsUpdates reports whether the provider of a type is known to cancel every open update at a stop. Many others
// ignore a stop, and finish their updates in time.
func CancelsUpdates(kind string) bool { return Of(kind) == &aws || Of(kind) == &azurerm }

// upsert matches the calls of AWS that also change an object which exists.
var upsert = lazyregexp.New(`^(Put|Set|Change|Authorize)`)

// UpdatesLookLikeCreates reports whether an update of this type may get a receipt too.
func UpdatesLookLikeCreates(kind string) bool { return upsert().MatchString(awsTypes[kind].calls) }
