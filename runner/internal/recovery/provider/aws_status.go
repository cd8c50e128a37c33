package provider

import (
	"cmp"
	"strings"
)

const (
	rdsBusy = "creating backing-up modifying rebooting renaming starting upgrading maintenance moving-to-vpc migrating " +
		"preparing-data-migration resetting-master-credentials configuring-enhanced-monitoring configuring-iam-database-auth configuring-log-exports " +
		"configuring-activity-stream converting-to-vpc storage-config-upgrade scaling-compute scaling-storage scaling-capacity " +
		"backtracking failing-over promoting"
	rdsReady  = "available storage-optimization"
	rdsFailed = "failed incompatible-create incompatible-restore restore-error cloning-failed migration-failed"

	// The provider also keeps waiting in the status storage-full. That status is not listed as busy, because only an
	// update ends it.
	dbInstanceBusy     = rdsBusy + " stopping storage-initialization"
	dbInstanceDegraded = "incompatible-parameters incompatible-network insufficient-capacity"
)

var (
	eksStatus = statusRule{
		attributes: []statusField{{"status", "CREATING PENDING UPDATING", "ACTIVE", "FAILED CREATE_FAILED", ""}},
		exclusive:  true, late: true,
	}

	loadBalancerStatus = statusRule{
		object: "*.*.LoadBalancers.member", key: "LoadBalancerArn", name: "LoadBalancerName",
		member: statusField{"State.Code", "provisioning", "active", "failed", ""},
	}
)

var awsStatuses = map[string]statusRule{
	"aws_alb": loadBalancerStatus,
	"aws_autoscaling_group": {
		object: "*.*.AutoScalingGroups.member", key: "AutoScalingGroupARN", name: "AutoScalingGroupName",
		rollout: autoscalingStatus, waitsIf: "wait_for_capacity_timeout",
	},
	"aws_cloudfront_distribution": {
		attributes: []statusField{{"status", "InProgress", "Deployed", "", ""}},
		waitsIf:    "wait_for_deployment",
	},
	"aws_db_instance": {
		attributes: []statusField{{"status", dbInstanceBusy, rdsReady, rdsFailed, dbInstanceDegraded}},
		exclusive:  true, late: true,
	},
	"aws_dynamodb_table": {
		object: "Table", key: "TableArn", name: "TableName",
		member: statusField{"TableStatus", "CREATING UPDATING", "ACTIVE", "", ""},
		updating: []statusField{
			{path: "GlobalSecondaryIndexes.*.IndexStatus", busy: "CREATING UPDATING DELETING"},
			{path: "Replicas.*.ReplicaStatus", busy: "CREATING UPDATING DELETING", degraded: "CREATION_FAILED"},
		},
	},
	ecsService: {
		object: "services.*", key: "serviceArn", name: "serviceName",
		rollout: ecsServiceStatus, waitsIf: "wait_for_steady_state",
	},
	"aws_eks_cluster":         eksStatus,
	"aws_eks_fargate_profile": eksStatus,
	"aws_eks_node_group":      eksStatus,
	"aws_elasticache_cluster": {
		object: "*.*.CacheClusters.*", key: "ARN", name: "CacheClusterId",
		member:    statusField{"CacheClusterStatus", "creating modifying snapshotting rebooting-cluster-nodes rebooting-cache-cluster-nodes", "available", "create-failed restore-failed", ""},
		exclusive: true,
	},
	"aws_elasticache_replication_group": {
		object: "*.*.ReplicationGroups.*", key: "ARN", name: "ReplicationGroupId",
		member:    statusField{"Status", "creating modifying snapshotting", "available", "create-failed", ""},
		exclusive: true,
	},
	"aws_instance": {attributes: []statusField{{"instance_state", "pending stopping", "running", "", ""}}},
	"aws_lambda_function": {
		object: "Configuration", key: "FunctionArn", name: "FunctionName",
		member:   statusField{"State", "Pending", "Active", "Failed", ""},
		updating: []statusField{{path: "LastUpdateStatus", busy: "InProgress", degraded: "Failed"}},
	},
	"aws_lb": loadBalancerStatus,
	"aws_msk_cluster": {
		object: "clusterInfo", key: "clusterArn", name: "clusterName",
		member: statusField{"state", "CREATING UPDATING MAINTENANCE REBOOTING_BROKER HEALING", "ACTIVE", "FAILED", ""},
	},
	"aws_nat_gateway": {
		object: "*.natGatewaySet.item", key: "natGatewayId",
		member: statusField{"state", "pending", "available", "failed", ""},
	},
	"aws_opensearch_domain": {
		object: "DomainStatus", key: "ARN", name: "DomainName",
		member:   statusField{"Processing", "true", "false", "", ""},
		updating: []statusField{{path: "UpgradeProcessing", busy: "true"}},
		awaited:  []string{"Endpoint", "EndpointV2", "Endpoints.*"},
	},
	"aws_rds_cluster": {
		object: "*.*.DBClusters.DBCluster", key: "DBClusterArn", name: "DBClusterIdentifier",
		member:    statusField{"Status", rdsBusy, rdsReady, rdsFailed, ""},
		exclusive: true, late: true,
	},
	"aws_rds_cluster_instance": {
		object: "*.*.DBInstances.DBInstance", key: "DBInstanceArn", name: "DBInstanceIdentifier",
		member:    statusField{"DBInstanceStatus", dbInstanceBusy, rdsReady, rdsFailed, dbInstanceDegraded},
		exclusive: true, late: true,
	},
}

func awsStatusKey(parts ...string) string { return strings.Join(parts, " ") }

func awsStatusKeys(kind string, o Attributes) []string {
	key := cmp.Or(o["arn"], o["id"])
	keys := []string{awsStatusKey(kind, key)}
	arn := strings.Split(key, ":")
	if len(arn) > 3 {
		name := cmp.Or(o["name"], o["cluster_name"], o["domain_name"], o["id"])
		keys = append(keys, awsStatusKey(kind, arn[3], name))
	}
	return keys
}

// awsStatusReader takes statuses from the answers to the reads of resources.
type awsStatusReader struct {
	statuses statuses
	long     longEntry
}

func (a *awsStatusReader) read(message string) {
	f := a.long.join(message)
	if f[titleField] != awsAnswerTitle {
		f = fieldsOf(message, awsAnswerTitle)
	}
	kind := f["tf_resource_type"]
	rule := awsStatuses[kind]
	if rule.key == "" || f["http.status_code"] != "200" {
		return
	}
	for _, object := range parseDocument(f["http.response.body"]).all(rule.object) {
		status := rule.statusOf(object)
		key := object.get(rule.key)
		if key != "" && !isMasked(key) {
			a.statuses.put(awsStatusKey(kind, key), status)
			continue
		}
		// The log has masked the ARN, so the status is stored under the region and the name. Another account can have
		// an object of that name too, so the status counts only while all responses agree.
		key = awsStatusKey(kind, f["aws.region"], object.get(rule.name))
		earlier, held := a.statuses[key]
		if held && earlier.Phase != status.Phase {
			status = Status{}
		}
		a.statuses.put(key, status)
	}
}
