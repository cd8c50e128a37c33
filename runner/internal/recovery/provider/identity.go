package provider

import "slices"

// Identity returns a value of an object that a newer object with the same name cannot have: a UID, an ID that the
// cloud chooses, or a creation time. It returns "" if the object shows none.
func Identity(kind string, o Attributes) string {
	if slices.Contains(typesWithChosenID, kind) {
		return o["id"]
	}
	for _, path := range slices.Concat(identityPaths[kind], identityPaths[Of(kind).name], CreationTimes) {
		if o[path] != "" {
			return o[path]
		}
	}
	return ""
}

// CreationTimes are the attributes in which providers say when an object was made.
var CreationTimes = []string{
	"create_date", "create_time", "created_at", "created_date", "created_time", "creation_date", "creation_time", "creation_timestamp",
}

// identityPaths lists the attributes that [Identity] may return, by resource type or by provider. No attribute name can
// be trusted for all providers: in some providers, the user chooses the uid.
var identityPaths = map[string][]string{
	"aws":        {"unique_id"},
	"google":     {"uid", "unique_id"},
	"kubernetes": {kubeUID},

	"aws_autoscaling_group":           {"arn"},
	"aws_db_instance":                 {"resource_id"},
	"aws_docdb_cluster":               {"cluster_resource_id"},
	"aws_ecs_task_definition":         {"arn"},
	"aws_eks_addon":                   {"arn"},
	"aws_eks_fargate_profile":         {"arn"},
	"aws_eks_node_group":              {"arn"},
	"aws_iam_policy":                  {"policy_id"},
	"aws_key_pair":                    {"key_pair_id"},
	"aws_rds_cluster":                 {"cluster_resource_id"},
	"aws_rds_cluster_instance":        {"dbi_resource_id"},
	"azurerm_linux_virtual_machine":   {"virtual_machine_id"},
	"azurerm_virtual_network":         {"guid"},
	"azurerm_windows_virtual_machine": {"virtual_machine_id"},
	"google_compute_instance":         {"instance_id"},
	"google_compute_network":          {"network_id"},
	"helm_release":                    {"metadata.first_deployed", "metadata.0.first_deployed"},
}

// awsIdentityFields names the field of a create's response that holds the object's [Identity]. It lists the types that
// are slow to create and are imported by name.
var awsIdentityFields = map[string]string{
	"aws_db_instance":   "DbiResourceId",
	"aws_docdb_cluster": "DbClusterResourceId",
	"aws_rds_cluster":   "DbClusterResourceId",
}

// typesWithChosenID has the types whose ID the cloud chooses, and never uses again.
var typesWithChosenID = []string{
	"aws_acm_certificate", "aws_alb", "aws_alb_listener", "aws_alb_target_group", "aws_ami", "aws_api_gateway_deployment",
	"aws_api_gateway_resource", "aws_api_gateway_rest_api", "aws_apigatewayv2_api", "aws_apigatewayv2_integration",
	"aws_apigatewayv2_route", "aws_cloudfront_distribution", "aws_cognito_user_pool", "aws_cognito_user_pool_client",
	"aws_default_network_acl", "aws_default_route_table", "aws_default_security_group", "aws_ebs_snapshot", "aws_ebs_volume",
	"aws_ec2_transit_gateway", "aws_ec2_transit_gateway_vpc_attachment", "aws_efs_file_system", "aws_efs_mount_target",
	"aws_egress_only_internet_gateway", "aws_eip", "aws_flow_log", "aws_iam_access_key", "aws_instance", "aws_internet_gateway",
	"aws_kms_key", "aws_lambda_event_source_mapping", "aws_launch_template", "aws_lb", "aws_lb_listener", "aws_lb_listener_rule",
	"aws_lb_target_group", "aws_msk_cluster", "aws_nat_gateway", "aws_network_acl", "aws_network_interface", "aws_route53_zone",
	"aws_route_table", "aws_route_table_association", "aws_secretsmanager_secret", "aws_secretsmanager_secret_version",
	"aws_security_group", "aws_sns_topic_subscription", "aws_subnet", "aws_vpc", "aws_vpc_endpoint", "aws_vpc_peering_connection",
	"aws_vpc_security_group_egress_rule", "aws_vpc_security_group_ingress_rule", "aws_vpn_gateway", "aws_wafv2_ip_set",
	"aws_wafv2_web_acl",
}
