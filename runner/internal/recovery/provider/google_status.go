package provider

import "cmp"

var gkeStatus = statusField{"status", "PROVISIONING RECONCILING", "RUNNING", "ERROR DEGRADED RUNNING_WITH_ERROR", ""}

var googleStatuses = map[string]statusRule{
	"google_cloud_run_v2_service": {attributes: []statusField{
		{"reconciling", "true", "", "", ""},
		{"terminal_condition.0.state", "CONDITION_PENDING CONDITION_RECONCILING", "CONDITION_SUCCEEDED", "CONDITION_FAILED", ""},
	}},
	"google_compute_instance":    {attributes: []statusField{{"current_status", "PENDING PROVISIONING STAGING PENDING_STOP STOPPING SUSPENDING REPAIRING", "RUNNING", "", ""}}},
	"google_container_cluster":   {key: "selfLink", member: gkeStatus},
	"google_container_node_pool": {object: "nodePools.*", key: "selfLink", member: gkeStatus},
	"google_filestore_instance": {
		key: "name", marker: "fileShares", hidesUpdates: true,
		member: statusField{"state", "CREATING REPAIRING RESTORING REVERTING PROMOTING RESUMING", "READY", "", "ERROR"},
	},
	"google_redis_instance": {
		key: "name", marker: "memorySizeGb",
		member: statusField{"state", "CREATING UPDATING MAINTENANCE REPAIRING IMPORTING FAILING_OVER", "READY", "", ""},
	},
	"google_sql_database_instance": {
		key: "selfLink", marker: "databaseVersion", hidesUpdates: true,
		member: statusField{"state", "PENDING_CREATE MAINTENANCE ONLINE_MAINTENANCE", "RUNNABLE", "FAILED", ""},
	},
}

func googleStatusKeys(kind string, o Attributes) []string {
	return []string{kind + " " + resourceName(cmp.Or(o["self_link"], o["id"]))}
}

// newGoogleStatusReader returns a reader that tries every rule of [googleStatuses] on each response in the log, because
// the log names no resource type.
func newGoogleStatusReader(s statuses) reader {
	answered := func(answer *element) {
		for kind, rule := range googleStatuses {
			for _, object := range append(answer.all(rule.object), answer) { // an object is read in a list, or alone
				name := resourceName(object.get(rule.key))
				if name != "" && object.has(rule.marker) && object.has(rule.member.path) {
					s.put(kind+" "+name, rule.statusOf(object))
				}
			}
		}
	}
	return &googleLog{sent: func(googleRequest) {}, answered: answered}
}
