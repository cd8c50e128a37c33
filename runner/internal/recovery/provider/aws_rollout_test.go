package provider_test

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

const (
	steadyService = `{"services": [{"serviceArn": "arn:s", "status": "ACTIVE", "deployments": [{"status": "PRIMARY", "rolloutState": "COMPLETED"}], ` +
		`"runningCount": 12, "desiredCount": 12}]}`
	healthy   = "<member><LifecycleState>InService</LifecycleState><HealthStatus>Healthy</HealthStatus></member>"
	fullGroup = "<R><R><AutoScalingGroups><member><AutoScalingGroupARN>arn:s</AutoScalingGroupARN><DesiredCapacity>2</DesiredCapacity>" +
		"<Instances>" + healthy + healthy + "</Instances></member></AutoScalingGroups></R></R>"
	functionAfterUpdate = `{"Configuration": {"FunctionArn": "arn:s", "State": "Active", "LastUpdateStatus": "Successful"}}`
	activeTable         = `{"Table": {"TableArn": "arn:s", "TableStatus": "ACTIVE", "GlobalSecondaryIndexes": [{"IndexStatus": "ACTIVE"}], "Replicas": []}}`
)

var readyAnswers = map[string]string{
	"aws_ecs_service": steadyService, "aws_autoscaling_group": fullGroup, "aws_lambda_function": functionAfterUpdate, "aws_dynamodb_table": activeTable,
}

func TestStatusOfAnUpdateOnAWS(t *testing.T) {
	for _, tt := range []struct {
		kind, old, new string
		argument       string
		want           provider.Phase
	}{
		{kind: "aws_ecs_service", want: provider.Ready},
		{kind: "aws_ecs_service", argument: "task_definition=shop", want: provider.Ready},
		{kind: "aws_ecs_service", argument: "task_definition=arn:task-definition/shop:21", want: provider.Unread},
		{kind: "aws_ecs_service", argument: "task_definition=", want: provider.Unread},
		{kind: "aws_ecs_service", old: `"runningCount": 12`, new: `"runningCount": 0`, want: provider.Busy},
		{kind: "aws_ecs_service", old: `"COMPLETED"}`, new: `"COMPLETED"}, {"status": "ACTIVE"}`, want: provider.Busy},
		{kind: "aws_ecs_service", old: "COMPLETED", new: "IN_PROGRESS", want: provider.Busy},
		{kind: "aws_ecs_service", old: "COMPLETED", new: "IN_PROGRESS", argument: "wait_for_steady_state=false", want: provider.Ready},
		{kind: "aws_ecs_service", old: "COMPLETED", new: "FAILED", want: provider.Failed},
		{kind: "aws_ecs_service", old: "ACTIVE", new: "DRAINING", want: provider.Unread},
		{kind: "aws_autoscaling_group", argument: "wait_for_capacity_timeout=10m", want: provider.Ready},
		{kind: "aws_autoscaling_group", old: "InService", new: "Pending", want: provider.Busy},
		{kind: "aws_autoscaling_group", old: "InService", new: "Pending", argument: "wait_for_capacity_timeout=0", want: provider.Ready},
		{kind: "aws_autoscaling_group", old: healthy + "<member>", new: "<member><WeightedCapacity>2</WeightedCapacity>", want: provider.Ready},
		{kind: "aws_lambda_function", want: provider.Ready},
		{kind: "aws_lambda_function", old: "Successful", new: "InProgress", want: provider.Busy},
		{kind: "aws_lambda_function", old: "Successful", new: "Failed", want: provider.Degraded},
		{kind: "aws_dynamodb_table", want: provider.Ready},
		{kind: "aws_dynamodb_table", old: "}]", new: `}, {"IndexStatus": "CREATING"}]`, want: provider.Busy},
		{kind: "aws_dynamodb_table", old: "[]", new: `[{"ReplicaStatus": "DELETING"}]`, want: provider.Busy},
		{kind: "aws_dynamodb_table", old: "[]", new: `[{"ReplicaStatus": "CREATION_FAILED"}]`, want: provider.Degraded},
	} {
		planned := provider.Attributes{"task_definition": "arn:task-definition/shop:2"}
		if name, value, isSet := strings.Cut(tt.argument, "="); isSet {
			planned[name] = value
		}
		log := awsCall(tt.kind, "Describe", "", strings.Replace(readyAnswers[tt.kind], tt.old, tt.new, 1))
		status := func(l *provider.Log) provider.Status {
			return l.Awaited(tt.kind, provider.Attributes{"arn": "arn:s", "task_definition": "shop:2"}, planned)
		}
		if got := status(readStatuses(log)); got.Phase != tt.want {
			t.Errorf("%+v: %+v", tt, got)
		}
		wantSameOrUnread(t, log, status)
	}
}
