package provider

import "slices"

// protections are the arguments with which a provider or its cloud refuses to delete an object.
var protections = []string{"deletion_protection", "deletion_protection_enabled", "enable_deletion_protection", "settings.0.deletion_protection_enabled"}

// withFinalSnapshot lists the types that can be deleted only if final_snapshot_identifier or skip_final_snapshot is
// set.
var withFinalSnapshot = []string{"aws_db_instance", "aws_docdb_cluster", "aws_neptune_cluster", "aws_rds_cluster"}

// Protection says which argument prevents the deletion of an object, such as "deletion_protection is true". It returns
// "" if none does.
func Protection(kind string, o Attributes) string {
	for _, argument := range protections {
		if o[argument] == "true" {
			return argument + " is true"
		}
	}
	if slices.Contains(withFinalSnapshot, kind) && o["skip_final_snapshot"] == "false" && o["final_snapshot_identifier"] == "" {
		return "neither skip_final_snapshot nor final_snapshot_identifier is set"
	}
	return ""
}
