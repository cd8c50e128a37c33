package provider_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func readStatuses(text string) *provider.Log {
	log := provider.NewStatusLog()
	log.Take([]byte(text))
	return log
}

func TestAPlanShowsTheStatusOfEachObject(t *testing.T) {
	for _, name := range []string{"aws-slow", "google-slow"} {
		for _, text := range withCut(recorded(t, name+"-plan.log")) {
			log := readStatuses(text)
			for at, o := range recordedObjects(t, name) {
				want := provider.Unread
				if provider.HasStatus(address.Type(at)) {
					want = provider.Ready
				}
				if got := log.Status(address.Type(at), o); got.Phase != want {
					t.Errorf("%s: %+v, want phase %d", at, got, want)
				}
			}
		}
	}
}

func TestStatusInARecordedPlan(t *testing.T) {
	for _, tt := range []struct {
		name, at, old, new string
		want               provider.Phase
	}{
		{"unfinished", "aws_lb.x", ">active<", ">provisioning<", provider.Busy},
		{"failed", "aws_nat_gateway.failing", ">available<", ">failed<", provider.Failed},
		{"not listed", "aws_nat_gateway.failing", ">available<", ">deleting<", provider.Unread},
		{"another account", "aws_lambda_function.large", "123456789012", "222222222222", provider.Unread},
		{"a masked ARN", "aws_lb.x", "loadbalancer/app", "load************", provider.Ready},
		{"unfinished", "google_sql_database_instance.shop", "RUNNABLE", "PENDING_CREATE", provider.Busy},
		{"failed", "google_container_node_pool.shop", "RUNNING", "ERROR", provider.Failed},
		{"degraded", "google_container_cluster.shop", "RUNNING", "DEGRADED", provider.Failed},
		{"with an error", "google_container_node_pool.shop", "RUNNING", "RUNNING_WITH_ERROR", provider.Failed},
		{"another cluster", "google_container_node_pool.shop", "clusters/old", "clusters/new", provider.Unread},
		{"another project", "google_sql_database_instance.shop", "projects/shop", "projects/other", provider.Unread},
		{"another service", "google_redis_instance.shop", "memorySizeGb", "fileShares", provider.Unread},
		{"an error", "google_redis_instance.shop", "200 OK", "404 Not Found", provider.Unread},
	} {
		name := provider.Of(tt.at).Name() + "-slow"
		for _, log := range withCut(strings.ReplaceAll(recorded(t, name+"-plan.log"), tt.old, tt.new)) {
			if got := readStatuses(log).Status(address.Type(tt.at), recordedObjects(t, name)[tt.at]); got.Phase != tt.want {
				t.Errorf("%s, %s: %+v, want phase %d", tt.at, tt.name, got, tt.want)
			}
		}
	}
}

func TestAStatusBelongsToOneObject(t *testing.T) {
	const (
		arn       = "arn:aws:rds:east:1:cluster:x"
		name      = "<DBClusterIdentifier>x</DBClusterIdentifier>"
		ours      = name + "<DBClusterArn>" + arn + "</DBClusterArn>"
		theirs    = name + "<DBClusterArn>arn:aws:rds:east:2:cluster:x</DBClusterArn>"
		failed    = "<Status>failed</Status>"
		backingUp = "<Status>backing-up</Status>"
	)
	answer := func(region string, clusters ...string) string {
		body := "<R><R><DBClusters><DBCluster>" + strings.Join(clusters, "</DBCluster><DBCluster>") + "[truncated...]"
		return awsCall("aws_rds_cluster aws.region="+region, "DescribeDBClusters", "", body)
	}
	var many strings.Builder
	for i := range 20 {
		clusters := make([]string, 1000)
		for j := range clusters {
			clusters[j] = fmt.Sprintf("<DBClusterArn>%d-%d</DBClusterArn>", i, j)
		}
		many.WriteString(answer("east", clusters...))
	}
	for title, tt := range map[string]struct{ log, want string }{
		"the last answer":                         {answer("east", ours+backingUp) + answer("east", ours+failed), "Status is failed"},
		"in a list":                               {answer("east", ours+backingUp, theirs+failed), "Status is backing-up"},
		"another element":                         {answer("east", ours, theirs+failed), ""},
		"a nested member":                         {answer("east", ours+"<Role>"+failed+"</Role>"), ""},
		"cut before the ARN":                      {answer("east", name+backingUp), "Status is backing-up"},
		"cut, in another region":                  {answer("west", name+failed), ""},
		"cut, with a namesake":                    {answer("east", name+backingUp) + answer("east", name+failed), ""},
		"after very many that are not waited for": {many.String() + answer("east", ours+failed), "Status is failed"},
	} {
		if got := readStatuses(tt.log).Status("aws_rds_cluster", provider.Attributes{"id": "x", "arn": arn}); got.Text != tt.want {
			t.Errorf("%s: %+v, want %q", title, got, tt.want)
		}
	}
}

func TestStatusOfAzure(t *testing.T) {
	const prefix = "\n2026-01-02T03:04:05.000Z [DEBUG] provider.terraform-provider-azurerm_v4: "
	for body, want := range map[string]provider.Phase{
		`{"id": "/a/B", "properties": {"provisioningState": "Creating"}}`:                                         provider.Busy,
		`{"id": "/a/b", "properties": {"provisioningState": "Canceled"}}`:                                         provider.Failed,
		`{"id": "/a/b", "properties": {"provisioningState": "Deleting"}}`:                                         provider.Unread,
		`{"id": "/a/b", "type": "Microsoft.DBforMySQL/flexibleServers", "properties": {"state": "Provisioning"}}`: provider.Busy,
		`{"id": "/a/b", "type": "Microsoft.Sql/servers/databases", "properties": {"status": "Online"}}`:           provider.Ready,
		`{"id": "/a/b", "type": "Microsoft.Web/sites", "properties": {"state": "Starting"}}`:                      provider.Unread,
		`{"id": "/a/c", "properties": {"provisioningState": "Failed"}}`:                                           provider.Unread,
		`{"id": "/a/b", "properties": {"pools": [{"properties": {"provisioningState": "Failed"}}]}}`:              provider.Unread,
		"{\n  \"id\": \"/a/b\",\n  \"properties\": {\n    \"provisioningState\": \"Succeeded\"\n  }\n}":           provider.Ready,
	} {
		log := readStatuses(strings.ReplaceAll("\n[DEBUG] AzureRM Response for https://h/a/b?v=1: \nHTTP/2.0 200 OK\n\n"+body+"\n", "\n", prefix))
		if got := log.Status("azurerm_subnet", provider.Attributes{"id": "/a/b", "name": "b"}); got.Phase != want {
			t.Errorf("%s: %+v, want phase %d", body, got, want)
		}
		if got := log.Status("azurerm_subnet_route_table_association", provider.Attributes{"id": "/a/b"}); got.Phase != provider.Unread {
			t.Errorf("%s: an association has the status %+v", body, got)
		}
	}
}

func TestStatusWithoutALog(t *testing.T) {
	type a = provider.Attributes
	for _, tt := range []struct {
		kind   string
		object a
		want   provider.Phase
	}{
		{"aws_db_instance", a{"status": "modifying"}, provider.Busy},
		{"aws_db_instance", a{"status": "stopped"}, provider.Unread},
		{"aws_db_instance", a{"status": "storage-full"}, provider.Unread},
		{"aws_db_instance", a{"status": "insufficient-capacity"}, provider.Degraded},
		{"aws_eks_cluster", a{"status": "UPDATING"}, provider.Busy},
		{"aws_eks_node_group", a{"status": "CREATE_FAILED"}, provider.Failed},
		{"aws_cloudfront_distribution", a{"status": "InProgress", "wait_for_deployment": "true"}, provider.Busy},
		{"aws_cloudfront_distribution", a{"status": "InProgress", "wait_for_deployment": "false"}, provider.Ready},
		{"google_cloud_run_v2_service", a{"reconciling": "true", "terminal_condition.0.state": "CONDITION_FAILED"}, provider.Busy},
		{"google_cloud_run_v2_service", a{"reconciling": "false", "terminal_condition.0.state": "CONDITION_FAILED"}, provider.Failed},
		{"other_thing", a{"status": "creating"}, provider.Unread},
	} {
		if got := provider.NewStatusLog().Awaited(tt.kind, tt.object, nil); got.Phase != tt.want {
			t.Errorf("%s %v: %+v, want phase %d", tt.kind, tt.object, got, tt.want)
		}
	}
}

func TestWhatReadySaysAboutAnUpdate(t *testing.T) {
	for _, tt := range []struct {
		kind    string
		seconds time.Duration
		want    provider.Phase
	}{
		{"aws_eks_cluster", 89, provider.Busy},
		{"aws_eks_cluster", 90, provider.Ready},
		{"aws_rds_cluster", 0, provider.Busy},
		{"aws_instance", 0, provider.Ready},
		{"google_sql_database_instance", 900, provider.Unread},
		{"google_filestore_instance", 900, provider.Unread},
	} {
		if got := (provider.Status{Phase: provider.Ready}).OfUpdate(tt.kind, tt.seconds*time.Second); got.Phase != tt.want {
			t.Errorf("%+v: %+v", tt, got)
		}
	}
}

func TestADomainIsReadyOnlyWithItsEndpoint(t *testing.T) {
	for endpoint, want := range map[string]provider.Phase{
		`"Endpoint": null`:               provider.Busy,
		`"Endpoint": "a.test"`:           provider.Ready,
		`"Endpoints": {"vpc": "a.test"}`: provider.Ready,
	} {
		log := awsCall("aws_opensearch_domain", "DescribeDomain", "", `{"DomainStatus": {"ARN": "arn:d", "Processing": false, `+endpoint+`}}`)
		status := func(l *provider.Log) provider.Status {
			return l.Status("aws_opensearch_domain", provider.Attributes{"arn": "arn:d"})
		}
		if got := status(readStatuses(log)); got.Phase != want {
			t.Errorf("%s: %+v, want phase %d", endpoint, got, want)
		}
		wantSameOrUnread(t, log, status)
	}
}

func TestStatusOfARollout(t *testing.T) {
	for _, tt := range []struct {
		kind, differences string
		want              provider.Phase
	}{
		{"deployment", "", provider.Ready},
		{"deployment", "metadata.generation=2", provider.Busy},
		{"deployment", "status.replicas=3", provider.Busy},
		{"deployment", "status.availableReplicas=1", provider.Busy},
		{"deployment", "status.conditions.1.type=Progressing status.conditions.1.reason=ProgressDeadlineExceeded", provider.Failed},
		{"deployment", "metadata.uid=namesake", provider.Failed},
		{"stateful_set", "status.readyReplicas=1", provider.Busy},
		{"stateful_set", "status.updatedReplicas=1", provider.Busy},
		{"stateful_set", "status.updatedReplicas=1 spec.updateStrategy.rollingUpdate.partition=1", provider.Ready},
		{"pod", "status.phase=Running", provider.Busy},
		{"pod", "status.phase=Succeeded", provider.Ready},
		{"pod", "status.phase=Failed", provider.Failed},
		{"daemonset", "status.desiredNumberScheduled=1", provider.Busy},
	} {
		const ready = "metadata.uid=ours metadata.generation=1 status.observedGeneration=1 spec.replicas=2 " +
			"status.replicas=2 status.updatedReplicas=2 status.readyReplicas=2 status.availableReplicas=2 "
		live := provider.Attributes{}
		for pair := range strings.FieldsSeq(ready + tt.differences) {
			path, value, _ := strings.Cut(pair, "=")
			live[path] = value
		}
		wait, _ := provider.WaitOf("kubernetes_" + tt.kind)
		if got := wait.Status(provider.Attributes{"metadata.0.uid": "ours"}, provider.Attributes{"target_state.0": "Succeeded"}, live); got.Phase != tt.want {
			t.Errorf("%+v: %+v", tt, got)
		}
	}
}
