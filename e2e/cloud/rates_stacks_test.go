//go:build matrix && torture

package cloud

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/captf/captf-runner/internal/test/mototest"
)

const (
	writeTime   = 400 * time.Millisecond // until a write has its answer
	rolloutTime = 2 * time.Second        // until a workload is ready
)

// slowSite has a stack of testdata/rates, in a world whose writes are slow.
type slowSite struct {
	*site
	writes atomic.Int32
	// objects lists what exists, without the IDs that differ from one apply to the next.
	objects func() []string
}

func newSlowSite(t *testing.T, runtime, stack string) *slowSite {
	root, err := os.ReadFile("testdata/rates/" + stack + ".tf")
	if err != nil {
		t.Fatal(err)
	}
	if stack == "workloads" {
		return inSlowCluster(t, newState(t, runtime, string(root)))
	}
	s := &slowSite{site: newSite(t, runtime, string(root))}
	s.useDefaults()
	s.giveWay(t)
	s.Write(t, "f.zip", functionZip(t))
	s.objects = func() []string { return s.application(t) }
	if stack == "network" {
		s.objects = func() []string { return s.network(t) }
	}
	s.cloud.Intercept(func(c mototest.Call) mototest.Fate {
		if c.Reads() {
			return mototest.Fate{}
		}
		s.writes.Add(1)
		answer := make(chan struct{})
		time.AfterFunc(writeTime, func() { close(answer) })
		return mototest.Fate{Held: answer}
	})
	return s
}

func sortedMatches(pattern string, answers ...string) []string {
	return slices.Sorted(slices.Values(regexp.MustCompile(pattern).FindAllString(strings.Join(answers, ""), -1)))
}

func (s *site) network(t *testing.T) []string {
	var answers []string
	for _, kind := range []string{"Vpcs", "Subnets", "InternetGateways", "RouteTables", "NetworkAcls", "SecurityGroups"} {
		answers = append(answers, s.cloud.Query(t, "ec2", "Action=Describe"+kind))
	}
	return sortedMatches(`Id>(vpc|subnet|igw|rtb|rtbassoc|acl|sg)-|[cC]idr(Block|Ip)>[^<]+|<value>[^<]+`, answers...)
}

func (s *site) application(t *testing.T) []string {
	return sortedMatches(`<(Role)?Name>[^<]+|"(Function)?Name": "\w+|"VersionId"|orders[-\d]*`,
		s.cloud.REST(t, "s3", http.MethodGet, "/", ""),
		s.cloud.REST(t, "lambda", http.MethodGet, "/2015-03-31/functions/", ""),
		s.cloud.Query(t, "iam", "Action=ListRoles&Version=2010-05-08"),
		s.cloud.JSON(t, mototest.Region, "dynamodb", "DynamoDB_20120810.ListTables", "{}"),
		s.cloud.JSON(t, mototest.Region, "sqs", "AmazonSQS.ListQueues", "{}"),
		s.cloud.JSON(t, mototest.Region, "secretsmanager", "secretsmanager.ListSecretVersionIds", `{"SecretId": "shop"}`))
}

func inSlowCluster(t *testing.T, inner *site) *slowSite {
	s := &slowSite{site: inner}
	s.useDefaults()
	s.giveWay(t)
	n := namespace{dynamic.NewForConfigOrDie(s.kube.Server.Config()), s.kube.Object.Namespace + "-shop"}
	s.Write(t, "terraform.tfvars.json", fmt.Sprintf(`{"namespace": %q}`, n.name))
	s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: cache\nversion: 1.0.0\n")
	s.Write(t, "chart/templates/all.yaml", `{apiVersion: v1, kind: ConfigMap, metadata: {name: cache}, data: {day: "{{.Values.day}}"}}`)
	s.objects = func() []string { return n.objects(t) }
	cluster := s.useCluster(t)
	cluster.server = withSlowWrites(cluster.server, func(r *http.Request) {
		s.writes.Add(1)
		time.AfterFunc(rolloutTime, func() { n.finishWorkloads(r.URL.Path) })
	})
	return s
}

// withSlowWrites lets an API server carry out each write at once, calls written, and answers late.
func withSlowWrites(server http.Handler, written func(*http.Request)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet || r.URL.Query().Has("dryRun") {
			server.ServeHTTP(w, r)
			return
		}
		answer := httptest.NewRecorder()
		server.ServeHTTP(answer, r.WithContext(context.WithoutCancel(r.Context())))
		written(r)
		time.Sleep(writeTime)
		w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w) // the provider may be dead
	})
}

type namespace struct {
	client *dynamic.DynamicClient
	name   string
}

func (n namespace) api(resource string) dynamic.ResourceInterface {
	const rbac = "rbac.authorization.k8s.io"
	group := map[string]string{"deployments": "apps", "statefulsets": "apps", "jobs": "batch", "roles": rbac, "rolebindings": rbac}[resource]
	return n.client.Resource(schema.GroupVersionResource{Group: group, Version: "v1", Resource: resource}).Namespace(n.name)
}

// finishWorkloads does what the cluster's controllers would do after a write to a path. If that fails, the apply does.
func (n namespace) finishWorkloads(path string) {
	for resource, status := range map[string]string{
		"deployments": `{"observedGeneration": GENERATION, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1}`,
		"jobs": `{"succeeded": 1, "startTime": "2026-01-01T00:00:00Z", "completionTime": "2026-01-01T00:00:01Z",
			"conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}`,
	} {
		ctx := context.Background()
		list, err := n.api(resource).List(ctx, metav1.ListOptions{})
		if err != nil || !strings.Contains(path, resource) {
			continue
		}
		for _, o := range list.Items {
			patch := `{"status": ` + strings.Replace(status, "GENERATION", fmt.Sprint(o.GetGeneration()), 1) + `}`
			_, _ = n.api(resource).Patch(ctx, o.GetName(), types.MergePatchType, []byte(patch), metav1.PatchOptions{}, "status")
			_, _ = n.api(resource).Patch(ctx, o.GetName(), types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`), metav1.PatchOptions{})
		}
	}
}

func (n namespace) objects(t *testing.T) (all []string) {
	for _, resource := range []string{"configmaps", "secrets", "services", "deployments", "jobs"} {
		list, err := n.api(resource).List(t.Context(), metav1.ListOptions{LabelSelector: "status!=superseded"})
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range list.Items {
			labels := o.GetLabels()
			switch {
			case labels["owner"] != "helm":
				all = append(all, fmt.Sprint(resource, "/", o.GetName(), " ", o.GetGeneration(), o.Object["data"]))
			case !isRepeated(o, list.Items):
				all = append(all, "a release that is "+labels["status"])
			}
		}
	}
	return all
}

// isRepeated reports whether a revision of Helm has failed, and a later one has taken its place. A resumed
// apply leaves such a revision in the release's history when it releases Helm's lock.
func isRepeated(revision unstructured.Unstructured, all []unstructured.Unstructured) bool {
	number := func(o unstructured.Unstructured) int {
		n, _ := strconv.Atoi(o.GetLabels()["version"]) // any other Secret has none
		return n
	}
	hasLater := slices.ContainsFunc(all, func(o unstructured.Unstructured) bool { return number(o) > number(revision) })
	return revision.GetLabels()["status"] == "failed" && hasLater
}
