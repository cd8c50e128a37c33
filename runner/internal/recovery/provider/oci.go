package provider

const ociInstance = "oci_core_instance"

// oci describes the Oracle Cloud provider. Its log never names a new object, so it has no receipts.
var oci = Provider{
	name:   "oci",
	tags:   "freeform_tags",
	places: []string{"compartment_id", "availability_domain"},
	names:  map[string]string{ociInstance: "display_name"},
	listings: map[string]Listing{
		ociInstance: {Source: "oci_core_instances", Objects: "instances", Gone: []string{"TERMINATING", "TERMINATED"}},
	},
	statuses: map[string]statusRule{
		ociInstance: {attributes: []statusField{{"state", "PROVISIONING STARTING", "RUNNING", "", ""}}},
	},
}
