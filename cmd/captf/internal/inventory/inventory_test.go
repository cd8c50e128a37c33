package inventory

import (
	"math/rand/v2"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/runner/naming"
)

const workspace naming.Kind = "Workspace.example.com"

func TestParseTarget(t *testing.T) {
	for arg, want := range map[string]Target{
		"tc/a": {Kind: naming.Cluster, Name: "a"}, "c/a": {Kind: naming.Cluster, Name: "a"},
		"TerraformCluster/a": {Kind: naming.Cluster, Name: "a"}, "terraformmachines/a": {Kind: naming.Machine, Name: "a"},
		"tm/a.b": {Kind: naming.Machine, Name: "a.b"}, "m/a": {Kind: naming.Machine, Name: "a"},
		"tmp/a": {Kind: naming.MachinePool, Name: "a"}, "mp/a": {Kind: naming.MachinePool, Name: "a"},
		"Workspace.example.com/a":  {Kind: workspace, Name: "a"},
		"Workspaces.example.com/a": {Kind: "Workspaces.example.com", Name: "a"},
		"workspace.example.com/a":  {Resource: "workspace.example.com", Name: "a"},
		"Workspace/a":              {Resource: "workspace", Name: "a"},
		"a":                        {Name: "a"},
		"lock-tfstate-default-0123456789abcdef-m":   {Suffix: "0123456789abcdef-m"},
		"tfstate-default-0123456789abcdef-m-part-2": {Suffix: "0123456789abcdef-m"},
		"captf-run-0123456789abcdef-m":              {Suffix: "0123456789abcdef-m"},
	} {
		got, err := ParseTarget(arg)
		if err != nil || got != want {
			t.Errorf("%s: %+v, error %v; want %+v", arg, got, err, want)
		}
	}
}

// Whatever is accepted says something, and an object that is printed reads back as itself.
func TestParseAnyTarget(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"/", "/", ".", "tc", "m", "s", "Workspace", ".example.com", "a", "-", "tfstate-default-", "-part-1", "é", " "}
	for range 20000 {
		var arg string
		for range random.IntN(6) {
			arg += pieces[random.IntN(len(pieces))]
		}
		got, err := ParseTarget(arg)
		if err == nil && (got.Name == "") == (got.Suffix == "") {
			t.Fatalf("%q gives %+v, want a name or a suffix", arg, got)
		}
		if got.Kind == "" {
			continue
		}
		if again, err := ParseTarget(Name(naming.Object{Kind: got.Kind, Name: got.Name})); err != nil || again != got {
			t.Fatalf("%q gives %+v, which reads back as %+v, error %v", arg, got, again, err)
		}
	}
}

func TestByName(t *testing.T) {
	long := strings.Repeat("long-", 20) + "x"
	var all []*Entry
	for _, o := range []naming.Object{
		{Kind: workspace, Name: "app"}, {Kind: naming.Cluster, Name: "app"}, {Kind: "Policy.example.com", Name: "p"}, {Kind: "Box.example.com", Name: "b"},
		{Kind: workspace, Name: "twin"}, {Kind: "Workspace.other.io", Name: "twin"}, {Kind: workspace, Name: long},
	} {
		o.Namespace = "ns"
		all = append(all, &Entry{Suffix: naming.Suffix(o), Object: naming.Object{Kind: o.Kind}})
	}
	for arg, want := range map[string]string{
		"p": "Policy.example.com/p", "policies/p": "Policy.example.com/p", "boxes/b": "Box.example.com/b", long: "Workspace.example.com/" + long,
		"workspace/app": "Workspace.example.com/app", "Workspaces/app": "Workspace.example.com/app",
		"workspace.other.io/twin": "Workspace.other.io/twin", "workspaces.v1beta1.other.io/twin": "Workspace.other.io/twin",
		"terraformclusters.infrastructure.cluster.x-k8s.io/app": "tc/app",

		"app":                    `"app" is ambiguous`,
		"workspace/twin":         `"twin" is ambiguous`,
		"ap":                     "namespace ns has nothing",
		"workspace/p":            "namespace ns has nothing",
		"workspace.other.io/app": "namespace ns has nothing",
		"workspace.example/app":  `kind "workspace.example" is unknown`,
		"work/app":               `kind "work" is unknown`,
	} {
		target, err := ParseTarget(arg)
		if err != nil {
			t.Fatal(err)
		}
		o, err := Namespace{Name: "ns"}.byName(all, target)
		got := Name(o)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", arg, got, want)
		}
	}
}

// A copy in several Secrets counts as one backup.
func TestInventoryCountsCopies(t *testing.T) {
	found := map[string]*Entry{}
	for _, name := range []string{naming.BackupSecret("s", 1, 0), naming.BackupSecret("s", 1, 1), naming.BackupSecret("s", 2, 0)} {
		addSecret(found, metav1.PartialObjectMetadata{Name: name, Labels: map[string]string{naming.LabelCopySuffix: "s"}})
	}
	if got := len(found["/s"].Copies); got != 2 {
		t.Errorf("%d copies, want 2", got)
	}
}

// A destroy leaves its backups, so an object that is made again in another cluster has some of both.
// The client is a fake one, as in the tests of a program that embeds the launch command.
func TestOnlyTheNewestCopyNamesTheCluster(t *testing.T) {
	o := naming.Object{Kind: naming.Machine, Namespace: "ns", Name: "a"}
	client := fake.NewSimpleClientset()
	for serial, cluster := range []string{"old", "new", "old"} {
		_, err := client.CoreV1().Secrets("ns").Create(t.Context(), &corev1.Secret{
			Name: naming.BackupSecret(naming.Suffix(o), uint64(serial), 0), CreationTimestamp: metav1.Unix(int64(1+serial%2), 0),
			Labels: map[string]string{naming.LabelManaged: "true", naming.LabelCopySuffix: naming.Suffix(o), naming.LabelCluster: cluster}}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
	}
	if got, _, err := (Namespace{Client: client, Name: "ns"}).Cluster(t.Context(), o); got != "new" || err != nil {
		t.Errorf("cluster = %q, error %v; want new", got, err)
	}
}
