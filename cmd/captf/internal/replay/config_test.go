package replay

import (
	"errors"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

func jobOf(t *testing.T, manifest string) (job *batchv1.Job) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(manifest), &job); err != nil {
		t.Fatal(err)
	}
	return job
}

const captfJob = `
metadata:
  name: captf-mp-eu.prod-plan-a1-abcdef
  labels: &labels
    captf.infrastructure.cluster.x-k8s.io/owner-kind: TerraformMachinePool
    captf.infrastructure.cluster.x-k8s.io/owner-name: eu.prod
    captf.infrastructure.cluster.x-k8s.io/op: plan
    cluster.x-k8s.io/cluster-name: eu
    captf.io/managed: "true"
spec:
  template:
    metadata: {labels: *labels}
    spec:
      containers:
        - {name: source, command: [/captf/bin/runner, run], args: [--op=plan], volumeMounts: [{name: config, mountPath: /captf/config}]}
      volumes: [{name: config, secret: {secretName: captf-run-job}}]`

func TestFinishedJobOfCAPTFTakesTheRootOfTheLastApply(t *testing.T) {
	job := jobOf(t, captfJob)
	api := namespace{secrets: map[string]map[string]string{"captf-run-job": {"main.tf.json": "own"}, "captf-inputs-mp-eu.prod": {"main.tf.json": "last"}}}
	for _, want := range []string{"own", "last"} {
		r, err := Gather(t.Context(), api, testCluster, job, Options{})
		if err != nil {
			t.Fatal(err)
		}
		says := strings.Contains(strings.Join(r.Missing, "\n"), "that of the last apply")
		if got := string(r.files["volumes/config/main.tf.json"]); got != want || says != (want == "last") {
			t.Errorf("the root is %q, want %q; warnings: %q", got, want, r.Missing)
		}
		delete(api.secrets, "captf-run-job")
	}
	if _, err := Gather(t.Context(), namespace{}, testCluster, job, Options{}); err == nil || !strings.Contains(err.Error(), "captf-inputs-mp-eu.prod") || errors.Is(err, ErrNoRoot) {
		t.Errorf("without the lasting Secret: %v", err)
	}
	delete(job.Labels, captfPrefix+"op")
	if _, err := Gather(t.Context(), api, testCluster, job, Options{}); !errors.Is(err, ErrNoRoot) {
		t.Errorf("a launcher's Job of the same object: %v", err)
	}
}

func TestLongNameOfAnObjectComesFromTheOwner(t *testing.T) {
	job, name := jobOf(t, captfJob), strings.Repeat("n", 70)
	job.OwnerReferences = []metav1.OwnerReference{{Kind: "TerraformMachinePool", Name: name}, {Kind: "Cluster", Name: "eu"}}
	if got := inputsSecret(job.ObjectMeta); got != "captf-inputs-mp-"+name {
		t.Error(got)
	}
}

func TestModuleOfARenderedRootIsNamed(t *testing.T) {
	for root, want := range map[string]string{
		`{"module": {"this": {"source": "/captf/module"}}}`: "/dir/work/.called-this/captf/module",
		`{"module": {"role": {"source": "../../module"}}}`:  "/dir/work/.called-role/captf/module",
		`{"module": {"role": {"source": "./role"}}}`:        "",
	} {
		api := namespace{secrets: map[string]map[string]string{"captf-run-job": {"main.tf.json": root}}}
		r, err := Gather(t.Context(), api, testCluster, jobOf(t, captfJob), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Module("/dir"); got != want {
			t.Errorf("the module of %s is in %q, want %q", root, got, want)
		}
	}
}
