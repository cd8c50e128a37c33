package provider_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// importIDs returns those of all the receipts of a type.
func (l sink) importIDs(kind string) string {
	var ids []string
	for _, r := range l {
		if r.IsOf(kind, nil) {
			ids = append(ids, r.ImportIDs(kind, nil)...)
		}
	}
	return strings.Join(ids, " ")
}

func TestOperationsOfGoogle(t *testing.T) {
	const instance = "projects/shop/locations/europe-west1/instances/shop"
	const gke, run, redis, sql = "google_container_cluster", "google_cloud_run_v2_service", "google_redis_instance", "google_sql_database_instance"
	filestore := []string{"cloud.redis.v1", "cloud.common", "Host: ", "Host: file.googleapis.com "}
	for _, tt := range []struct {
		name, kind string
		edits      []string
		want       string
	}{
		{"accepted", sql, nil, "projects/shop/instances/shop"},
		{"a user", sql, []string{`"CREATE"`, `"CREATE_USER"`}, ""},
		{"accepted", gke, nil, "projects/shop/locations/europe-west1-b/clusters/shop"},
		{"only the project's number", gke, []string{"/operations/", "/operations/other"}, ""},
		{"an update", gke, []string{"CREATE_CLUSTER", "UPDATE_CLUSTER"}, ""},
		{"accepted", redis, nil, instance},
		{"throttled", redis, []string{"200 OK", "429 Too Many Requests"}, ""},
		{"an update", redis, []string{`"create"`, `"update"`}, ""},
		{"it has failed", redis, []string{`"done": true`, `"error": {}`}, ""},
		{"another service", redis, filestore, ""},
		{"another service", "google_compute_instance", nil, ""},
		{"another service", "google_filestore_instance", nil, ""},
		{"the host names the service", "google_filestore_instance", filestore, instance},
		{"nothing names the service", "google_filestore_instance", filestore[:2], ""},
		{"an update", run, []string{`"generation": "1"`, `"generation": "2"`}, ""},
		{"an update without a change", run, []string{"POST /", "PATCH /"}, ""},
	} {
		log := strings.NewReplacer(tt.edits...).Replace(recorded(t, "google-slow.log"))
		if got := read(log).importIDs(tt.kind); got != tt.want {
			t.Errorf("%s, %s: %q, want %q", tt.kind, tt.name, got, tt.want)
		}
	}
	if got := read(recorded(t, "google-slow-destroy.log")); len(got) > 0 {
		t.Errorf("reads and deletes have receipts:\n%s", got)
	}
}

func TestAPoolFitsOnlyItsCluster(t *testing.T) {
	const cluster = "projects/shop/locations/europe-west1-b/clusters/old"
	pool := read(recorded(t, "google-slow.log"))["google container/nodePools "+cluster+"/nodePools/shop"]
	for planned, want := range map[string]bool{"old": true, cluster: true, "new": false, strings.Replace(cluster, "west1", "west2", 1): false} {
		if pool.Fits(provider.Attributes{"name": "shop", "cluster": planned}) != want {
			t.Errorf("%s, in the cluster %s: want %t", pool, planned, want)
		}
	}
}

func TestComposedImportIDs(t *testing.T) {
	receipts := read(recorded(t, "aws-slow.log"))
	objects := recordedObjects(t, "aws-slow")
	for at, paths := range map[string][]string{
		"aws_api_gateway_deployment.x":   {"rest_api_id", "id"},
		"aws_api_gateway_resource.x":     {"rest_api_id", "id"},
		"aws_api_gateway_stage.x":        {"rest_api_id", "stage_name"},
		"aws_cognito_user_pool_client.x": {"user_pool_id", "id"},
		"aws_wafv2_web_acl.x":            {"id", "name", "scope"},
	} {
		var parts []string
		for _, path := range paths {
			parts = append(parts, objects[at][path])
		}
		if got := receipts.importIDs(address.Type(at)); got != strings.Join(parts, "/") {
			t.Errorf("%s: %q, want %q", at, got, parts)
		}
	}

	const subscription = "/subscriptions/00000000-0000-0000-0000-000000000001"
	const group = subscription + "/resourceGroups/shop"
	for kind, tt := range map[string]struct{ collection, want string }{
		"azurerm_monitor_diagnostic_setting": {"Insights/diagnosticSettings", group + "|ours"},
		"azurerm_role_definition":            {"Authorization/roleDefinitions", subscription + "/providers/Microsoft.Authorization/roleDefinitions/ours|" + group},
	} {
		log := strings.ReplaceAll(recorded(t, "azurerm.log"), "Network/routeTables/main/routes", tt.collection)
		if got := read(log).importIDs(kind); got != tt.want {
			t.Errorf("%s: %q, want %q", kind, got, tt.want)
		}
	}
}

func TestAMaskedARNStillNamesItsObject(t *testing.T) {
	group := recordedObjects(t, "aws-slow")["aws_lb_target_group.x"]
	for _, r := range read(recorded(t, "aws-slow.log")) {
		if r.Type == "aws_lb_target_group" && (!strings.Contains(r.String(), "***") || !r.Names(group)) {
			t.Errorf("want that %s is masked, and names %s", r, group["arn"])
		}
	}
}

func TestWhichCreatesHaveAHiddenStep(t *testing.T) {
	type a = provider.Attributes
	for _, tt := range []struct {
		kind    string
		planned a
		want    string
	}{
		{"google_sql_database_instance", a{"database_version": "MYSQL_8_0"}, "deleted the user root"},
		{"google_sql_database_instance", a{}, "deleted the user root"},
		{"google_sql_database_instance", a{"database_version": "MYSQL_8_0", "master_instance_name": "main"}, ""},
		{"google_sql_database_instance", a{"database_version": "POSTGRES_16"}, ""},
		{"google_sql_database_instance", a{"database_version": "SQLSERVER_2022_WEB"}, ""},
		{"aws_db_instance", a{"snapshot_identifier": "prod", "password": "x"}, "set the password"},
		{"aws_db_instance", a{"replicate_source_db": "prod", "password_wo_version": "1"}, "set the password"},
		{"aws_db_instance", a{"replicate_source_db": "prod"}, ""},
		{"aws_db_instance", a{"password": "x"}, ""},
		{"aws_rds_cluster", a{"snapshot_identifier": "prod", "manage_master_user_password": "true"}, "set the password"},
	} {
		if got := provider.HiddenStep(tt.kind, tt.planned); got != tt.want {
			t.Errorf("%s %v: %q, want %q", tt.kind, tt.planned, got, tt.want)
		}
	}
}

// longCall returns the lines in which a runtime logs a long request, and its answer.
func longCall(name, value string) (request []string, answer string) {
	const prefix = "2026-01-02T03:04:05.000Z [DEBUG] provider.terraform-provider-aws_v6: "
	body, _ := json.Marshal(map[string]string{"Name": name, "Value": value})
	entry, _ := json.Marshal(map[string]string{
		"@message": "HTTP Request Sent", "http.request.body": string(body), "http.url": "/", "rpc.method": "SSM/PutParameter",
		"tf_req_id": "1", "tf_resource_type": "aws_ssm_parameter", "tf_rpc": "ApplyResourceChange",
	})
	for piece := range slices.Chunk(entry, 64<<10) {
		request = append(request, prefix+string(piece)+"\n")
	}
	_, answer, _ = strings.Cut(awsCall("aws_ssm_parameter", "PutParameter", "", "{}"), "Z\n")
	return request, answer
}

func TestLongRequests(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	words := []string{"a", `"`, `\`, "<", "é", "}", `","http.url":"`, `{"@`}
	for round := range 30 {
		var value strings.Builder
		for range 20000 + random.IntN(60000) {
			value.WriteString(words[random.IntN(len(words))])
		}
		request, answer := longCall("a", value.String())
		if got := read(strings.Join(request, "") + answer).String(); got != "aws_ssm_parameter: name=a" {
			t.Errorf("round %d, with %d pieces: %q", round, len(request), got)
		}
	}

	a, answer := longCall("a", strings.Repeat("x", 100000))
	b, _ := longCall("b", strings.Repeat("x", 100000))
	if got := read(a[0] + b[0] + a[1] + b[1] + answer); len(got) > 0 {
		t.Errorf("two requests at once: %s", got)
	}
}

func TestAFunctionNeedsOnlyItsAnswer(t *testing.T) {
	log := strings.ReplaceAll(recorded(t, "aws-slow.log"), "HTTP Request Sent", "lost")
	if got := read(log); len(got) != 1 || got.importIDs("aws_lambda_function") != "large" {
		t.Errorf("want only the function:\n%s", got)
	}
}

func TestAnEditTakesNoReceiptOfACreate(t *testing.T) {
	r := provider.Receipt{Provider: "kubernetes", Type: "configmaps"}
	for kind, want := range map[string]bool{
		"kubernetes_config_map":         true,
		"kubernetes_config_map_v1":      true,
		"kubernetes_config_map_v2beta2": true,
		"kubernetes_config_map_v1_data": false,
	} {
		if got := r.IsOf(kind, nil); got != want {
			t.Errorf("the receipt of a ConfigMap is one of a %s: %t, want %t", kind, got, want)
		}
	}
}
