package provider

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

var aws = Provider{
	name:      "aws",
	canonical: func(kind string) string { return strings.Replace(kind, "aws_alb", "aws_lb", 1) },
	newReader: func(s *sink) reader { return &awsReader{sink: s, calls: waiting[*awsCall]{}, cut: waiting[*awsCall]{}} },
	sure:      isSameType,
	keys:      []string{"arn"},
	unique: func(path, value string) bool {
		return slices.Contains(awsUnique, path) || madeUpName().MatchString(value)
	},
	importID:  awsImportID,
	likelyIDs: []string{"id", "name", "arn"},
	withPlace: func(id string, configured Attributes) string {
		return strings.TrimSuffix(id+"@"+configured["region"], "@")
	},
	names: map[string]string{"aws_key_pair": "key_name", "aws_s3_bucket": "bucket", "aws_s3_directory_bucket": "bucket"},
	containers: map[string][]string{
		"aws_apigatewayv2_api":     {"api_id"},
		"aws_cloudwatch_log_group": {"log_group_name"},
		"aws_ecr_repository":       {"repository"},
		"aws_eks_cluster":          {"cluster_name"},
		"aws_iam_role":             {"role"},
		"aws_iam_user":             {"user"},
		"aws_lambda_function":      {"function_name"},
		"aws_lb":                   {"load_balancer_arn"},
		"aws_lb_listener":          {"listener_arn"},
		"aws_lb_target_group":      {"target_group_arn"},
		"aws_network_acl":          {"network_acl_id"},
		"aws_route53_zone":         {"zone_id"},
		"aws_route_table":          {"route_table_id"},
		"aws_s3_bucket":            {"bucket"},
		"aws_security_group":       {"security_group_id"},
		"aws_subnet":               {"subnet_id", "subnet_ids", "subnets"},
		"aws_vpc":                  {"vpc_id"},
	},
	hiddenSteps: map[string]hiddenStep{
		"aws_db_instance":    passwordOfCopy,
		"aws_docdb_cluster":  passwordOfCopy,
		"aws_rds_cluster":    passwordOfCopy,
		"aws_security_group": {done: "revoked the rule that allows all egress"},
	},
	// These types are searched with a data source, because the runtime's query command tells less about them: it shows
	// neither when an instance was launched, nor which route table came with its VPC.
	listings: map[string]Listing{
		"aws_instance": {
			Source: "aws_instances", Key: "instance_id", Tags: "instance_tags",
			Fixed: map[string][]string{"instance_state_names": {"pending", "running", "stopping", "stopped"}},
		},
		"aws_ebs_volume":  {Source: "aws_ebs_volumes", Filter: "volume-id"},
		"aws_route_table": {Source: "aws_route_tables", Key: "route_table_id", BuiltIn: "associations.*.main"},
		"aws_vpc":         {Source: "aws_vpcs", Key: "id", BuiltIn: "default"},
	},
	neverReturned: map[string][]string{
		"aws_cloudfront_distribution": {"wait_for_deployment", "retain_on_delete"},
		"aws_eks_cluster":             {"access_config.0.bootstrap_cluster_creator_admin_permissions", "bootstrap_self_managed_addons"},
	},
	statuses:        awsStatuses,
	newStatusReader: func(s statuses) reader { return &awsStatusReader{statuses: s, asked: waiting[string]{}} },
	statusKeys:      awsStatusKeys,
}

// passwordOfCopy is the last step in the create of a database from a snapshot or as a replica. Until that step sets the
// planned password, the database has the password of its source.
var passwordOfCopy = hiddenStep{"set the password", func(a Attributes) bool {
	source := cmp.Or(a["snapshot_identifier"], a["replicate_source_db"],
		a["restore_to_point_in_time.0.restore_time"], a["restore_to_point_in_time.0.restore_to_time"], a["restore_to_point_in_time.0.use_latest_restorable_time"])
	password := cmp.Or(a["password"], a["password_wo_version"], a["master_password"], a["master_password_wo_version"])
	return source != "" && (password != "" || a["manage_master_user_password"] == "true")
}}

// awsUnique lists the attributes whose values AWS picks itself, or keeps unique across accounts.
var awsUnique = []string{"id", "api_id", "bucket", "network_acl_id", "queue_url", "rest_api_id", "route_table_id", "security_group_id", "target_group_arn", "version_id", "zone_id"}

// madeUpName matches what the provider adds to a name_prefix: a time and a counter.
var madeUpName = lazyregexp.New(`\d{18}[0-9a-f]{8}$`)

// awsType describes how the log shows the create of a resource type. calls lists the API calls that create the object,
// joined by |, and id is the form of its import ID.
//
// The attributes id, arn and version_id are taken from the response, and all others from the request. A field such as
// /apis stands for the segment that follows "apis" in the request's URL path.
type awsType struct {
	calls string
	id    template
}

// awsTypes describes the common resource types, and the types for which the default rule of [awsTypeOf] is wrong.
var awsTypes = map[string]awsType{
	"aws_acm_certificate":                 {"RequestCertificate", "{arn=CertificateArn}"},
	"aws_alb":                             {"CreateLoadBalancer", "{arn=LoadBalancerArn}"},
	"aws_alb_listener":                    {"CreateListener", "{arn=ListenerArn}"},
	"aws_alb_target_group":                {"CreateTargetGroup", "{arn=TargetGroupArn}"},
	"aws_api_gateway_deployment":          {"CreateDeployment", "{rest_api_id=/restapis}/{id}"},
	"aws_api_gateway_resource":            {"CreateResource", "{rest_api_id=/restapis}/{id}"},
	"aws_api_gateway_stage":               {"CreateStage", "{rest_api_id=/restapis}/{stage_name}"},
	"aws_apigatewayv2_api":                {"CreateApi", "{id=apiId}"},
	"aws_apigatewayv2_integration":        {"CreateIntegration", "{api_id=/apis}/{id=integrationId}"},
	"aws_apigatewayv2_route":              {"CreateRoute", "{api_id=/apis}/{id=routeId}"},
	"aws_apigatewayv2_stage":              {"CreateStage", "{api_id=/apis}/{name=stageName}"},
	"aws_autoscaling_group":               {"CreateAutoScalingGroup", "{name=AutoScalingGroupName}"},
	"aws_cloudfront_distribution":         {"CreateDistributionWithTags", "{id}"},
	"aws_cloudwatch_event_rule":           {"PutRule", "[{event_bus_name}/]{name}"},
	"aws_cloudwatch_event_target":         {"PutTargets", "[{event_bus_name}/]{rule}/{target_id=Id}"},
	"aws_cloudwatch_log_group":            {"CreateLogGroup", "{name=logGroupName}"},
	"aws_cloudwatch_log_stream":           {"CreateLogStream", "{log_group_name}:{name=logStreamName}"},
	"aws_cognito_user_pool_client":        {"CreateUserPoolClient", "{user_pool_id}/{id=ClientId}"},
	"aws_db_instance":                     {"CreateDBInstance|CreateDBInstanceReadReplica|RestoreDBInstanceFromDBSnapshot|RestoreDBInstanceToPointInTime", "{identifier=DBInstanceIdentifier|identifier=TargetDBInstanceIdentifier}"},
	"aws_db_subnet_group":                 {"CreateDBSubnetGroup", "{name=DBSubnetGroupName}"},
	"aws_dynamodb_table":                  {"CreateTable", "{name=TableName}"},
	"aws_ebs_volume":                      {"CreateVolume", "{id=volumeId}"},
	"aws_ecr_repository":                  {"CreateRepository", "{name=repositoryName}"},
	"aws_ecr_repository_policy":           {"SetRepositoryPolicy", "{repository=repositoryName}"},
	"aws_ecs_cluster":                     {"CreateCluster", "{name=clusterName}"},
	"aws_ecs_service":                     {"CreateService", "{~cluster}/{name=serviceName}"},
	"aws_ecs_task_definition":             {"RegisterTaskDefinition", "{arn=taskDefinitionArn}"},
	"aws_eip":                             {"AllocateAddress", "{id=allocationId}"},
	"aws_eks_access_entry":                {"CreateAccessEntry", "{cluster_name=/clusters}:{principal_arn}"},
	"aws_eks_addon":                       {"CreateAddon", "{cluster_name=/clusters}:{addon_name}"},
	"aws_eks_cluster":                     {"CreateCluster", "{name}"},
	"aws_eks_fargate_profile":             {"CreateFargateProfile", "{cluster_name=/clusters}:{fargate_profile_name}"},
	"aws_eks_node_group":                  {"CreateNodegroup", "{cluster_name=/clusters}:{node_group_name}"},
	"aws_iam_instance_profile":            {"CreateInstanceProfile", "{name=InstanceProfileName}"},
	"aws_iam_policy":                      {"CreatePolicy", "{arn}"},
	"aws_iam_role":                        {"CreateRole", "{name=RoleName}"},
	"aws_iam_role_policy":                 {"PutRolePolicy", "{role=RoleName}:{name=PolicyName}"},
	"aws_iam_role_policy_attachment":      {"AttachRolePolicy", "{role=RoleName}/{policy_arn}"},
	"aws_iam_user":                        {"CreateUser", "{name=UserName}"},
	"aws_instance":                        {"RunInstances", "{id=instanceId}"},
	"aws_internet_gateway":                {"CreateInternetGateway", "{id=internetGatewayId}"},
	"aws_key_pair":                        {"ImportKeyPair", "{key_name}"},
	"aws_kms_alias":                       {"CreateAlias", "{name=AliasName}"},
	"aws_kms_key":                         {"CreateKey", "{id=KeyId}"},
	"aws_lambda_event_source_mapping":     {"CreateEventSourceMapping", "{id=UUID}"},
	"aws_lambda_function":                 {"CreateFunction", "{~function_name}"},
	"aws_lambda_permission":               {"AddPermission", "{function_name=/functions}[:{qualifier}]/{statement_id}"},
	"aws_launch_template":                 {"CreateLaunchTemplate", "{id=launchTemplateId}"},
	"aws_lb":                              {"CreateLoadBalancer", "{arn=LoadBalancerArn}"},
	"aws_lb_listener":                     {"CreateListener", "{arn=ListenerArn}"},
	"aws_lb_target_group":                 {"CreateTargetGroup", "{arn=TargetGroupArn}"},
	"aws_lb_target_group_attachment":      {"RegisterTargets", "{target_group_arn},{target_id=Id}[,{port}][,{availability_zone}]"},
	"aws_msk_cluster":                     {"CreateCluster", "{arn=clusterArn}"},
	"aws_nat_gateway":                     {"CreateNatGateway", "{id=natGatewayId}"},
	"aws_network_acl":                     {"CreateNetworkAcl", "{id=networkAclId}"},
	"aws_network_acl_rule":                {"CreateNetworkAclEntry", "{network_acl_id}:{rule_number}:{protocol=plan}:{egress}"},
	"aws_rds_cluster":                     {"CreateDBCluster|RestoreDBClusterFromSnapshot|RestoreDBClusterToPointInTime", "{cluster_identifier=DBClusterIdentifier}"},
	"aws_rds_cluster_instance":            {"CreateDBInstance", "{identifier=DBInstanceIdentifier}"},
	"aws_route":                           {"CreateRoute", "{route_table_id}_{destination_cidr_block|destination_ipv6_cidr_block|destination_prefix_list_id}"},
	"aws_route53_record":                  {"ChangeResourceRecordSets", "{zone_id=/hostedzone}_{name=plan|fqdn=Name}_{type}[_{set_identifier}]"},
	"aws_route53_zone":                    {"CreateHostedZone", "{id=HostedZone.Id}"},
	"aws_route_table":                     {"CreateRouteTable", "{id=routeTableId}"},
	"aws_route_table_association":         {"AssociateRouteTable", "{subnet_id|gateway_id}/{route_table_id}"},
	"aws_s3_bucket":                       {"CreateBucket", "{bucket}"},
	"aws_s3_bucket_ownership_controls":    {"PutBucketOwnershipControls", "{bucket}"},
	"aws_s3_bucket_public_access_block":   {"PutPublicAccessBlock", "{bucket}"},
	"aws_s3_bucket_versioning":            {"PutBucketVersioning", "{bucket}"},
	"aws_s3_object":                       {"PutObject", "{bucket}/{key}"},
	"aws_secretsmanager_secret":           {"CreateSecret", "{arn}"},
	"aws_secretsmanager_secret_version":   {"PutSecretValue", "{secret_id}|{version_id}"},
	"aws_security_group":                  {"CreateSecurityGroup", "{id=groupId}"},
	"aws_security_group_rule":             {"AuthorizeSecurityGroupIngress|AuthorizeSecurityGroupEgress", "{security_group_id=GroupId}_{type}_{protocol=IpProtocol}_{from_port}_{to_port}"},
	"aws_sns_topic":                       {"CreateTopic", "{arn=TopicArn}"},
	"aws_sqs_queue":                       {"CreateQueue", "{id=QueueUrl}"},
	"aws_sqs_queue_policy":                {"SetQueueAttributes", "{queue_url}"},
	"aws_ssm_parameter":                   {"PutParameter", "{name}"},
	"aws_subnet":                          {"CreateSubnet", "{id=subnetId}"},
	"aws_vpc":                             {"CreateVpc", "{id=vpcId}"},
	"aws_vpc_endpoint":                    {"CreateVpcEndpoint", "{id=vpcEndpointId}"},
	"aws_vpc_security_group_egress_rule":  {"AuthorizeSecurityGroupEgress", "{id=securityGroupRuleId}"},
	"aws_vpc_security_group_ingress_rule": {"AuthorizeSecurityGroupIngress", "{id=securityGroupRuleId}"},
	"aws_wafv2_ip_set":                    {"CreateIPSet", "{id}/{name}/{scope}"},
	"aws_wafv2_web_acl":                   {"CreateWebACL", "{id}/{name}/{scope}"},
}

// awsTypeOf returns the description of a resource type, and reports whether the API call creates an object of that
// type. For a type that is not in awsTypes it goes by the names: CreateWidget creates an aws_example_widget.
func awsTypeOf(kind, call string) (awsType, bool) {
	if t, listed := awsTypes[kind]; listed {
		return t, slices.Contains(strings.Split(t.calls, "|"), call)
	}
	noun, creates := strings.CutPrefix(call, "Create")
	id := strings.ReplaceAll("{id=NOUNId|id|name=NOUNName|name=NOUNIdentifier|name=NOUNId|name|arn=NOUNArn|arn}", "NOUN", noun)
	return awsType{call, template(id)}, creates && noun != "" && strings.HasSuffix(squashed(kind), squashed(noun))
}

func awsImportID(kind string, a, planned Attributes) string {
	if kind == "aws_security_group_rule" {
		return securityGroupRuleID(awsTypes[kind].id, a)
	}
	return awsTypes[kind].id.fill(a, planned)
}

// securityGroupRuleID returns the import ID of an aws_security_group_rule. The ID begins with the filled template, and
// continues with all the sources of the rule. It returns "" if either part is missing.
func securityGroupRuleID(start template, a Attributes) string {
	parts := []string{start.fill(a, nil)}
	for _, path := range slices.Sorted(maps.Keys(a)) {
		switch name, _, _ := strings.Cut(path, "."); name {
		case "cidr_blocks", "ipv6_cidr_blocks", "prefix_list_ids", "source_security_group_id":
			parts = append(parts, a[path])
		case "self":
			if a[path] == "true" {
				parts = append(parts, "self")
			}
		}
	}
	if parts[0] == "" || len(parts) == 1 {
		return ""
	}
	return strings.Join(parts, "_")
}
