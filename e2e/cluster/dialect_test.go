//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/captftest"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// captfObjects has CAPTF's Role, which replaces ours, and the key for plan hashes.
const captfObjects = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: captf-runner}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, create, update, delete]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create]}
---
{apiVersion: v1, kind: Secret, metadata: {name: plan-key}, stringData: {key: a-key-of-at-least-thirty-two-bytes}}
`

// TestDialectCAPTF runs Jobs of CAPTF's shape under its Role, and reads their results as it does.
func TestDialectCAPTF(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	s.object.Name = "eu.prod"
	apply := func(manifest string) { kubectlIn(t, manifest, "-n", s.object.Namespace, "apply", "-f", "-") }
	setRoot := func(lines ...string) {
		apply(fmt.Sprintf(`{"apiVersion":"v1","kind":"Secret","metadata":{"name":"root"},"stringData":{"main.tf":%q}}`, strings.Join(lines, "\n")))
	}
	wantList := func(got []string, want ...string) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("resources %q, want %q", got, want)
		}
	}
	apply(captfObjects)
	setRoot(`resource "terraform_data" "old" {}`, `resource "terraform_data" "gone" {}`)
	s.runAsCAPTF(t, naming.Apply, 0)

	setRoot(`resource "terraform_data" "new" { input = 1 }`, `moved {`, `from = terraform_data.old`, `to = terraform_data.new`, `}`)
	wantList(s.runAsCAPTF(t, naming.Apply, 1, "--guard-deletes=true").Error.Resources, "terraform_data.gone: delete")
	plan := s.runAsCAPTF(t, naming.Plan, 0).Plan
	wantList(plan.Resources, "terraform_data.gone (delete)", "terraform_data.new (update, move)")
	s.runAsCAPTF(t, naming.Apply, 0, "--guard-deletes=true", "--expect-plan="+plan.Hash)

	setRoot(`resource "terraform_data" "new" { input = 2 }`)
	wantList(s.runAsCAPTF(t, naming.Drift, 0).Drift.Resources, "terraform_data.new")

	if events := kubectl(t, "-n", s.object.Namespace, "get", "events", "--field-selector=involvedObject.name=eu.prod"); !strings.Contains(events, "RunStarted") {
		t.Errorf("events:\n%s", events)
	}
	// A pod has left its lock behind.
	pod := kubectl(t, "-n", s.object.Namespace, "get", "pods", "-o", "jsonpath={.items[-1].metadata.name}")
	if err := (jobtest.Kubelet{Client: s.client, Object: s.object}).Lock(t.Context(), "id-1", "nobody@"+pod); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{"doctor": "Blocked", "lock show": "Stale"} {
		args := append(strings.Fields(command), "tc/eu.prod", "-n", s.object.Namespace, "--kubeconfig", kubeconfig(t))
		if out, err := exec.Command(tools.Build(t, "./cmd/captf"), args...).CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("captf %s does not say %s: %v\n%s", command, want, err, out)
		}
	}
}

func (s *subject) runAsCAPTF(t *testing.T, op naming.Op, exit int32, flags ...string) captftest.Result {
	t.Helper()
	job := s.start(t, s.captfJob(t, op, flags))
	var end *corev1.ContainerStateTerminated
	poll(t, "the end of "+job.Name, func(context.Context) (bool, error) {
		for _, pod := range s.pods.of(job.Name) {
			for _, status := range pod.Status.ContainerStatuses {
				end = status.State.Terminated
			}
		}
		return end != nil, nil
	})
	res, err := captftest.Parse([]byte(end.Message))
	if err != nil || end.ExitCode != exit {
		t.Fatalf("exit code %d, want %d; error %v; result %s\n%s", end.ExitCode, exit, err, end.Message, s.logs(t))
	}
	return res
}

func (s *subject) captfJob(t *testing.T, op naming.Op, flags []string) (job *batchv1.Job) {
	t.Helper()
	text, err := os.ReadFile("testdata/captf-job.yaml")
	if err == nil {
		err = yaml.UnmarshalStrict(text, &job)
	}
	backend, errBackend := naming.BackendConfig(s.object)
	if err != nil || errBackend != nil {
		t.Fatal(err, errBackend)
	}
	s.attempt++
	const group = "infrastructure.cluster.x-k8s.io/"
	o := s.object
	job.Name = fmt.Sprintf("captf-c-%s-%s-a%d-abcdef", o.Name, op, s.attempt)
	job.Labels = map[string]string{
		"captf." + group + "owner-kind": string(o.Kind), "captf." + group + "owner-name": o.Name,
		"captf." + group + "op": string(op), "captf." + group + "attempt": strconv.Itoa(s.attempt),
		"cluster.x-k8s.io/cluster-name": o.Cluster, "captf.io/managed": "true",
	}
	job.Spec.Template.Labels = job.Labels
	for _, setting := range backend {
		flags = append(flags, "--backend-config="+setting)
	}
	c := &job.Spec.Template.Spec.Containers[0]
	c.Args = append(append(c.Args, flags...), "--op="+string(op), "--job-name="+job.Name,
		fmt.Sprintf("--event-object=%sv1alpha1/%s/%s/%s/uid", group, o.Kind, o.Namespace, o.Name))
	return job
}
