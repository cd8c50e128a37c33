package provider

import (
	"cmp"
	"path"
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
		object: "*.*.LoadBalancers.member", key: "LoadBalancerArn", name: "LoadBalancerName", asked: "LoadBalancerArns.member.1",
		member: statusField{"State.Code", "provisioning", "active", "failed", ""},
	}
)

var awsStatuses = map[string]statusRule{
	"aws_alb": loadBalancerStatus,
	"aws_autoscaling_group": {
		object: "*.*.AutoScalingGroups.member", key: "AutoScalingGroupARN", name: "AutoScalingGroupName", asked: "AutoScalingGroupNames.member.1",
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
		object: "services.*", key: "serviceArn", name: "serviceName", asked: "services.*",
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
		object: "Configuration", key: "FunctionArn", name: "FunctionName", asked: "/functions",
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
		object: "DomainStatus", key: "ARN", name: "DomainName", asked: "/domain",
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
	asked    waiting[string] // by tf_req_id and action, the name or the ARN of the object that a request has asked for
	long     longEntry
}

func (a *awsStatusReader) read(message string) {
	title, f := a.long.awsEntry(message)
	kind := f["tf_resource_type"]
	rule := awsStatuses[kind]
	call := f["tf_req_id"] + actionOf(f)
	switch {
	case rule.key == "":
	case title == awsRequestTitle:
		request, _ := awsRequest(f)
		a.asked.put(call, strings.Clone(request.ownFields().get(cmp.Or(rule.asked, rule.name))))
	case title == awsAnswerTitle && f["http.status_code"] == "200":
		asked, _ := a.asked.take(call)
		for _, object := range parseDocument(f["http.response.body"]).all(rule.object) {
			key, name := rule.identify(object, asked)
			a.store(kind, f["aws.region"], key, name, rule.statusOf(object))
		}
	}
}

// identify returns the unique ID and the name of an object in an answer. If the log has cut the ID off, the request has
// to name the object: asked is the ARN or the name that it has asked for, or "".
func (r statusRule) identify(object *element, asked string) (key, name string) {
	key, name = object.get(r.key), object.get(r.name)
	switch {
	case object.whole:
		return key, name
	case strings.HasPrefix(asked, "arn:"):
		return cmp.Or(key, asked), cmp.Or(name, path.Base(asked))
	}
	return key, cmp.Or(name, asked)
}

func (a *awsStatusReader) store(kind, region, key, name string, status Status) {
	if key != "" && !isMasked(key) {
		a.statuses.put(awsStatusKey(kind, key), status)
		return
	}
	// The log has masked the ARN or cut it off, so the status is stored under the region and the name. Another account
	// can have an object of that name too, so the status counts only while all responses agree.
	key = awsStatusKey(kind, region, name)
	earlier, held := a.statuses[key]
	if held && earlier.Phase != status.Phase {
		status = Status{}
	}
	a.statuses.put(key, status)
}
