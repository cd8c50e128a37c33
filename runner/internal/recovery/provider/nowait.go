package provider

import "slices"

// withoutWait lists resource types whose object works as soon as the cloud has accepted the create. It covers only
// types that are commonly replaced with create_before_destroy. Do not add a type whose create sends rules or parameters
// in later requests.
var withoutWait = []string{
	"aws_api_gateway_deployment",
	"aws_cloudwatch_log_group",
	"aws_db_subnet_group",
	"aws_ecs_task_definition",
	"aws_iam_policy",
	"aws_iam_role_policy",
	"aws_iam_role_policy_attachment",
	"aws_key_pair",
	"aws_lambda_permission",
	"aws_launch_configuration",
	"aws_launch_template",
	"aws_lb_target_group",
	"aws_s3_object",
	"aws_secretsmanager_secret_version",
	"aws_security_group_rule",
	"aws_ssm_parameter",
	"aws_vpc_security_group_egress_rule",
	"aws_vpc_security_group_ingress_rule",
	"kubernetes_cluster_role",
	"kubernetes_cluster_role_binding",
	"kubernetes_config_map",
	"kubernetes_config_map_v1_data",
	"kubernetes_cron_job",
	"kubernetes_namespace",
	"kubernetes_network_policy",
	"kubernetes_role",
	"kubernetes_role_binding",
	"kubernetes_secret",
	"kubernetes_secret_v1_data",
	"kubernetes_service_account",
}

// HasNoWait reports whether a create with these arguments is known not to wait for its object.
func HasNoWait(kind string, planned Attributes) bool {
	if w, listed := WaitOf(kind); listed {
		return !w.IsOn(planned)
	}
	awaitsToken := planned["type"] == "kubernetes.io/service-account-token" && planned["wait_for_service_account_token"] == "true"
	return slices.Contains(withoutWait, unversioned(kind)) && !awaitsToken
}
