package provider

import "slices"

// protections are the arguments with which a provider or its cloud refuses to delete an object.
var protections = []string{"deletion_protection", "deletion_protection_enabled", "enable_deletion_protection", "settings.0.deletion_protection_enabled"}

// withFinalSnapshot has the types that are deleted only if an argument names their last snapshot, or waives it.
var withFinalSnapshot = []string{"aws_db_instance", "aws_docdb_cluster", "aws_neptune_cluster", "aws_rds_cluster"}

// Protection says which argument of an object rules out its delete, or nothing.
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
