package provider

// SucceedsAtStop reports whether the provider reports a create of this type as complete when it is cancelled. It
// saves the cloud's operation, and leaves out the steps that would have followed.
func SucceedsAtStop(kind string) bool {
	return kind == "google_container_cluster" || kind == "google_container_node_pool"
}
