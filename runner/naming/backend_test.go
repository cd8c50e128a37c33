package naming

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func TestBackendConfig(t *testing.T) {
	o := Object{Kind: Machine, Namespace: "team-a", Name: "worker-0", Cluster: "prod"}
	got, err := BackendConfig(o)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"secret_suffix=" + Suffix(o),
		"namespace=team-a",
		"in_cluster_config=true",
		`labels={"captf.infrastructure.cluster.x-k8s.io/owner-kind"="TerraformMachine",` +
			`"captf.infrastructure.cluster.x-k8s.io/owner-name"="worker-0","captf.io/managed"="true",` +
			`"cluster.x-k8s.io/cluster-name"="prod","clusterctl.cluster.x-k8s.io/move"=""}`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
	labels, err := Labels(o)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(labels, evalMap(t, strings.TrimPrefix(got[3], "labels="))); diff != "" {
		t.Errorf("labels as the runtime reads them (-want +got)\n%s", diff)
	}
}

func TestBackendConfigRefuses(t *testing.T) {
	_, err := BackendConfig(Object{Kind: Machine, Namespace: "n", Name: "x", Cluster: `a,b="c"`})
	wantError(t, err, `is not a label value`)
	_, err = Labels(Object{Kind: Machine, Namespace: "a.b", Name: "x"})
	wantError(t, err, `namespace "a.b"`)
}

func TestLabelsOfLongNames(t *testing.T) {
	long := strings.Repeat("a", 64)
	got, err := Labels(Object{Kind: Cluster, Namespace: "n", Name: long, Cluster: long[:63]})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		LabelOwnerKind: "TerraformCluster",
		LabelOwnerName: "ffe054fe7ae0cb6d", // from sha256sum
		LabelCluster:   long[:63],
		LabelManaged:   "true",
		LabelMove:      "",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestLabelValue(t *testing.T) {
	for _, ok := range []string{"", "a", "A_b.c-9", "Z", strings.Repeat("a", 63)} {
		if got, err := LabelValue(ok); got != ok || err != nil {
			t.Errorf("LabelValue(%q) = %q, %v", ok, got, err)
		}
	}
	for _, bad := range []string{"-a", "a-", ".", "a b", "a\n", "ä", "${a}", strings.Repeat("a", 64) + "/"} {
		if got, err := LabelValue(bad); err == nil {
			t.Errorf("LabelValue(%q) = %q, want an error", bad, got)
		}
	}
}

// An object is refused, or the backend reads its labels back as they are.
func FuzzBackendConfig(f *testing.F) {
	f.Add("Workspace.a.io", "a.b-c", "A_b.c-9")
	for _, hostile := range []string{`a,b="c"`, "a${x}a", "a$${y}a", "a%{if z}a", "line\nbreak\ttab\\ \x00\x1f\x7f\ra"} {
		f.Add("W"+hostile+".io", "a", "a")
		f.Add("W."+hostile, "a", "a")
		f.Add("W.io", hostile, "a")
		f.Add("W.io", "a", hostile)
	}
	f.Fuzz(func(t *testing.T, kind, name, cluster string) {
		o := Object{Kind: Kind(kind), Namespace: "n", Name: name, Cluster: cluster}
		config, err := BackendConfig(o)
		if err != nil {
			return
		}
		labels, _ := Labels(o)
		if diff := cmp.Diff(labels, evalMap(t, strings.TrimPrefix(config[3], "labels="))); diff != "" {
			t.Errorf("%s (-want +got)\n%s", config[3], diff)
		}
	})
}

// evalMap reads an HCL object as the runtimes read values of -backend-config.
func evalMap(t *testing.T, src string) map[string]string {
	t.Helper()
	expr, diags := hclsyntax.ParseExpression([]byte(src), "flag", hcl.InitialPos)
	if diags.HasErrors() {
		t.Fatalf("%s: %v", src, diags)
	}
	v, diags := expr.Value(nil)
	if diags.HasErrors() {
		t.Fatalf("%s: %v", src, diags)
	}
	m := map[string]string{}
	for k, v := range v.AsValueMap() {
		m[k] = v.AsString()
	}
	return m
}
