package provider_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/test/awscut"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

var loggedBody = regexp.MustCompile(`\n  http\.(request|response)\.body=\n((?:  \| .*\n)+)  `)

// cutAt truncates the bodies in a runtime's log at these limits. A runtime puts a value without a line break in quotes.
func cutAt(log string, requestLimit, answerLimit int) string {
	return loggedBody.ReplaceAllStringFunc(log, func(block string) string {
		m := loggedBody.FindStringSubmatch(block)
		whole := strings.ReplaceAll("\n"+m[2], "\n  | ", "\n")[1:]
		cut := awscut.Body(whole, map[string]int{"request": requestLimit, "response": answerLimit}[m[1]])
		switch {
		case cut == whole:
			return block
		case strings.Contains(cut, "\n"):
			return "\n  http." + m[1] + ".body=\n  | " + strings.ReplaceAll(cut, "\n", "\n  | ") + "\n  "
		}
		return " http." + m[1] + `.body="` + strings.ReplaceAll(cut, `"`, `\"`) + `"`
	})
}

// cut returns a log as the aws provider writes it from version 6.70.
func cut(log string) string { return cutAt(log, awscut.RequestLimit, awscut.AnswerLimit) }

// withCut returns a log, and also its [cut] form if that differs.
func withCut(log string) []string { return slices.Compact([]string{log, cut(log)}) }

// everyCut returns a short log with its requests cut at each length, and then with its answers.
func everyCut(log string) (logs []string) {
	const never = 1 << 20
	longest := 0
	for _, body := range loggedBody.FindAllString(log, -1) {
		longest = max(longest, len(body))
	}
	for limit := len(awscut.Mark); limit < longest; limit++ {
		logs = append(logs, cutAt(log, limit, never), cutAt(log, never, limit))
	}
	return logs
}

// wantNoWrongIdentifier checks that the receipts of a cut log say nothing that those of the whole log do not.
func wantNoWrongIdentifier(t *testing.T, whole sink, cutLog string) {
	t.Helper()
	for call, r := range read(cutLog) {
		for path, value := range r.Identifiers {
			if want, has := whole[call].Identifiers[path]; !has || value != want {
				t.Fatalf("the cut gives the %s %q, but the whole log %q:\n%.2000s", r.Type, r, whole[call], cutLog)
			}
		}
	}
}

// wantSameOrUnread checks that a cut of a short log can hide a status, but never changes it.
func wantSameOrUnread(t *testing.T, log string, status func(*provider.Log) provider.Status) {
	t.Helper()
	whole := status(readStatuses(log))
	for _, cutLog := range everyCut(log) {
		if got := status(readStatuses(cutLog)); got.Phase != provider.Unread && got.Phase != whole.Phase {
			t.Fatalf("%+v, but %+v without the cut:\n%s", got, whole, cutLog)
		}
	}
}

func TestNoCutOfARecordedLogGivesAWrongReceiptOrStatus(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	cutAnywhere := func(log string) string {
		return cutAt(log, len(awscut.Mark)+random.IntN(300), len(awscut.Mark)+random.IntN(1500))
	}
	for _, name := range []string{"aws", "aws-slow"} {
		log := recorded(t, name+".log")
		whole := read(log)
		for range 4 {
			wantNoWrongIdentifier(t, whole, cutAnywhere(log))
		}
	}
	busy := strings.NewReplacer(">active<", ">provisioning<", ">available<", ">creating<", `"Successful"`, `"InProgress"`).Replace(recorded(t, "aws-slow-plan.log"))
	whole, objects := readStatuses(busy), recordedObjects(t, "aws-slow")
	for range 8 {
		log := readStatuses(cutAnywhere(busy))
		for at, o := range objects {
			if got, want := log.Status(address.Type(at), o), whole.Status(address.Type(at), o); got.Phase != provider.Unread && got != want {
				t.Errorf("%s: %+v, but %+v without the cut", at, got, want)
			}
		}
	}
}

func TestReceiptOfACutCall(t *testing.T) {
	const (
		definition = "arn:aws:ecs:east:1:task-definition/shop:7"
		service    = "arn:aws:ecs:east:1:service/main/shop"
	)
	long := strings.Repeat("x", 5000)
	policy := awsCall("aws_iam_role_policy", "PutRolePolicy", "PolicyDocument="+long+"&PolicyName=p&RoleName=r", "<R/>")
	task := awsCall("aws_ecs_task_definition", "RegisterTaskDefinition", `{"containerDefinitions": "`+long+`", "family": "shop"}`,
		`{"taskDefinition": {"containerDefinitions": "`+long+`", "taskDefinitionArn": "`+definition+`"}}`)
	copied := awsCall("aws_x_copy", "CreateCopy", "Policy="+long+"&Source=copy-1", "<R><CopyId>copy-1</CopyId></R>")
	readOfPolicy := awsCall("aws_iam_role_policy", "GetRolePolicy", "PolicyName=p&RoleName=r", "<R/>")
	at := func(url, call string) string {
		return strings.ReplaceAll(call, "tf_req_id=1", "tf_req_id=1 http.url="+url)
	}
	for name, tt := range map[string]struct{ log, want string }{
		"a policy":                 {policy + readOfPolicy, "name=p role=r"},
		"before its read":          {policy, ""},
		"another resource's read":  {policy + strings.ReplaceAll(readOfPolicy, "tf_req_id=1", "tf_req_id=2"), ""},
		"a read of another object": {policy + strings.ReplaceAll(readOfPolicy, "GetRolePolicy", "GetUserPolicy"), ""},
		"a second read":            {policy + readOfPolicy + strings.ReplaceAll(readOfPolicy, "Name=p", "Name=q"), "name=p role=r"},
		"a task definition":        {task + awsCall("aws_ecs_task_definition", "DescribeTaskDefinition", `{"taskDefinition": "`+definition+`"}`, "{}"), "arn=" + definition},
		"a read by the family":     {task + awsCall("aws_ecs_task_definition", "DescribeTaskDefinition", `{"taskDefinition": "shop"}`, "{}"), ""},
		"a service": {
			awsCall("aws_ecs_service", "CreateService", `{"cluster": "main", "loadBalancers": "`+long+`", "serviceName": "shop"}`, `{"service": {"loadBalancers": "`+long+`"}}`) +
				awsCall("aws_ecs_service", "DescribeServices", `{"cluster": "main", "services": ["`+service+`"]}`, "{}"),
			"arn=" + service + " cluster=main name=shop",
		},
		"a function, whose variables look like fields": {
			awsCall("aws_lambda_function", "CreateFunction", "", `{"Layers": [{"Arn": "arn:layer"}], "Environment": {"Variables": {"FunctionName": "hunter2", "a": "`+long+`"}}, "FunctionName": "f"}`) +
				at("/2015-03-31/functions/f", awsCall("aws_lambda_function", "GetFunction", "", "{}")),
			"function_name=f",
		},
		"a nested name comes first": {
			awsCall("aws_wafv2_web_acl", "CreateWebACL", `{"DefaultAction": {"Headers": [{"Name": "header"}]}, "Description": "`+long+`", "Name": "n", "Scope": "REGIONAL"}`, `{"Summary": {"Id": "1-2"}}`) +
				awsCall("aws_wafv2_web_acl", "GetWebACL", `{"Id": "1-2", "Name": "n", "Scope": "REGIONAL"}`, "{}"),
			"id=1-2 name=n scope=REGIONAL",
		},
		"an instance with user data": {
			awsCall("aws_instance", "RunInstances", "UserData="+long, "<R><instancesSet><item><instanceId>i-1</instanceId><a>"+long+"</a></item></instancesSet></R>"), "id=i-1",
		},
		"an instance whose ID is cut": {
			awsCall("aws_instance", "RunInstances", "", "<R><a>"+long+"</a></R>") + awsCall("aws_instance", "DescribeInstances", "InstanceId.1=i-1", "<R/>"), "id=i-1",
		},
		"a target with a long input": {
			awsCall("aws_cloudwatch_event_target", "PutTargets", `{"EventBusName": "b", "Rule": "r", "Targets": [{"Id": "t", "Input": "`+long+`"}]}`, "{}"), "event_bus_name=b rule=r target_id=t",
		},
		"an optional part of the ID may be cut": {
			awsCall("aws_cloudwatch_event_rule", "PutRule", `{"Name": "r", "EventPattern": "`+long+`", "EventBusName": "b"}`, "{}"), "",
		},
		"some sources of a rule are cut": {
			awsCall("aws_security_group_rule", "AuthorizeSecurityGroupIngress", "GroupId=sg-1&IpPermissions.1.IpProtocol=-1&IpPermissions.1.IpRanges.1.CidrIp=a&More="+long, "<R/>"), "",
		},
		"the answer may name the source":  {copied, ""},
		"the read names the copy":         {copied + awsCall("aws_x_copy", "DescribeCopies", "CopyId.1=copy-2", "<R/>"), "id=copy-2"},
		"the read's path confirms the ID": {copied + at("/copies/copy-1", awsCall("aws_x_copy", "GetCopy", "", "{}")), "id=copy-1"},
	} {
		receipts := read(cut(tt.log))
		if got := receipts["aws 1"].String(); len(receipts) != 1 || got != tt.want {
			t.Errorf("%s: %q, want one receipt with %q", name, receipts, tt.want)
		}
	}
}

// longService is an answer of ECS, which has its fields in alphabetical order.
var longService = `{"failures": [], "services": [{"clusterArn": "arn:c", ` +
	`"deployments": [{"desiredCount": 12, "rolloutState": "COMPLETED", "runningCount": 12, "status": "PRIMARY"}], "desiredCount": 12, ` +
	`"events": [%s], "runningCount": 12, "serviceArn": "arn:aws:ecs:east:1:service/main/shop", "serviceName": "shop", "status": "ACTIVE"}]}`

func TestStatusOfAServiceWithManyEvents(t *testing.T) {
	const arn = "arn:aws:ecs:east:1:service/main/shop"
	status := func(log *provider.Log) provider.Status {
		return log.Status("aws_ecs_service", provider.Attributes{"id": arn, "name": "shop"})
	}
	for _, tt := range []struct {
		asked, old, new string
		want            provider.Phase
	}{
		{arn, "", "", provider.Ready},
		{"shop", "", "", provider.Ready}, // as in an import
		{strings.Replace(arn, "main", "other", 1), "main", "other", provider.Unread},
		{arn, `"runningCount": 12`, `"runningCount": 1`, provider.Busy},
		{arn, `], "desiredCount": 12`, `], "desiredCount": 120`, provider.Busy},
		{arn, "COMPLETED", "IN_PROGRESS", provider.Busy},
		{arn, `"PRIMARY"}`, `"PRIMARY"}, {"status": "ACTIVE"}`, provider.Busy},
		{arn, "COMPLETED", "FAILED", provider.Failed},
	} {
		call := func(events int) string {
			answer := fmt.Sprintf(longService, strings.Repeat(`{"message": "(service shop) has reached a steady state."}, `, events)+"{}")
			return awsCall("aws_ecs_service aws.region=east", "DescribeServices", `{"services": ["`+tt.asked+`"]}`, strings.ReplaceAll(answer, tt.old, tt.new))
		}
		if whole, got := status(readStatuses(call(100))), status(readStatuses(cut(call(100)))); whole.Phase != tt.want || got != whole {
			t.Errorf("%+v: %+v, and %+v with the cut", tt, whole, got)
		}
		wantSameOrUnread(t, call(0), status)
	}
}

func TestStatusOfOtherCutAnswers(t *testing.T) {
	long := strings.Repeat("x", 5000)
	group := func(instances string) string {
		return "<R><R><AutoScalingGroups><member><DesiredCapacity>1</DesiredCapacity><MinSize>1</MinSize><Instances>" + instances + "</Instances><Tags>" + long
	}
	for _, tt := range []struct {
		kind, request, answer string
		want                  provider.Phase
	}{
		{"aws_rds_cluster", "DBClusterIdentifier=x", "<R><R><DBClusters><DBCluster><Status>available</Status><a>" + long, provider.Ready},
		{"aws_rds_cluster", "DBClusterIdentifier=y", "<R><R><DBClusters><DBCluster><Status>available</Status><a>" + long, provider.Unread},
		{"aws_dynamodb_table", `{"TableName": "x"}`, `{"Table": {"GlobalSecondaryIndexes": [{"IndexStatus": "CREATING"}, "` + long, provider.Busy},
		{"aws_dynamodb_table", `{"TableName": "x"}`, `{"Table": {"TableStatus": "ACTIVE", "GlobalSecondaryIndexes": [{"IndexStatus": "ACTIVE"}, "` + long, provider.Unread},
		{"aws_autoscaling_group", "AutoScalingGroupNames.member.1=x", group(healthy), provider.Ready},
		{"aws_autoscaling_group", "AutoScalingGroupNames.member.1=x", group(strings.Replace(healthy, "InService", "Pending", 1)), provider.Busy},
		{"aws_autoscaling_group", "AutoScalingGroupNames.member.1=x", group("<member></member>"), provider.Unread}, // it may count in vCPUs
	} {
		log := readStatuses(cut(awsCall(tt.kind+" aws.region=east", "Describe", tt.request, tt.answer)))
		if got := log.Status(tt.kind, provider.Attributes{"id": "x", "arn": "arn:aws:s:east:1:x"}); got.Phase != tt.want {
			t.Errorf("%s, %s, %.200s: %+v, want phase %d", tt.kind, tt.request, tt.answer, got, tt.want)
		}
	}
}
