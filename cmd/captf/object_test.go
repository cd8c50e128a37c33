//go:build integration

package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/naming"
)

// stored returns the cluster of c with a state for another object.
func stored(t *testing.T, c statetest.Cluster, kind naming.Kind, name string) *statetest.Cluster {
	t.Helper()
	c.Object.Kind, c.Object.Name = kind, name
	c.Suffix = naming.Suffix(c.Object)
	c.Put(t, statetest.Gzip([]byte(document(7))))
	return &c
}

// launcher returns captf for a user with the permissions of deploy/launch.yaml.
func launcher(t *testing.T, c *statetest.Cluster) program {
	t.Helper()
	roles := kubetest.ManifestRules(t, "launch.yaml")
	return program{kubeconfig: kubetest.Shared(t).Kubeconfig(t, c.Object.Namespace, slices.Concat(roles["captf-launch"], roles["captf-launch-follow"]))}
}

func TestDoctorAndLaunchMeanTheSame(t *testing.T) {
	t.Parallel()
	c := stored(t, *statetest.New(t, kubetest.Shared(t)), "Workspace.example.com", "app")
	p := launcher(t, c)
	for _, arg := range []string{
		"app", "workspace/app", "workspaces/app", "workspace.example.com/app", "workspaces.v1.example.com/app", "Workspace.example.com/app",
		naming.StateSecret(c.Suffix, 0), naming.LockLease(c.Suffix),
	} {
		p.run(t, "doctor", arg, "-o", "json").want(t, 0, `"object": "Workspace.example.com/app"`)
		var job batchv1.Job
		p.run(t, "launch", "plan", arg, "--image", "module", "--dry-run", "-o", "json").decode(t, &job)
		if _, own := naming.ParseJob(c.Object, job.Name); !own || job.Labels[naming.LabelCluster] != "prod" {
			t.Errorf("%s: job %s with the labels %v is not for %s in cluster prod", arg, job.Name, job.Labels, c.Object)
		}
	}
	p.run(t, "launch", "plan", "app", "--image", "module", "--dry-run").want(t, 0, "app is the stack of a Workspace")
	p.run(t, "doctor", "app").matches(t, `^app in namespace \S+, cluster prod`)
	p.run(t, "state", "ls").matches(t, `\napp prod `)
	p.run(t, "state", "diff", "workspace/app", "workspaces/app").want(t, 0)
	p.run(t, "state", "explain", "folder/app").want(t, 1, "there is no file folder/app")
	p.run(t, "__complete", "doctor", "workspace/").want(t, 0, "workspace/app\n")

	// The command that a refusal names must work as it is printed.
	c.Change(t, 0, func(s *corev1.Secret) { s.Data["tfstate"] = []byte("no gzip") })
	p.run(t, "launch", "plan", "app", "--image", "module").want(t, 4, "captf doctor app -n ")
}

func TestNameAloneStartsAState(t *testing.T) {
	t.Parallel()
	c := stored(t, *statetest.New(t, kubetest.Shared(t)), naming.Cluster, "prod")
	p := launcher(t, c)
	p.run(t, "doctor", "prdo").want(t, 1, `nothing for a stack named "prdo"`)
	p.run(t, "launch", "destroy", "prdo", "--auto-approve").want(t, 0, "nothing was destroyed", "did you mean prod?")
	p.run(t, "launch", "plan", "prdo", "--image", "module", "--dry-run").want(t, 0, "prdo has no state yet", "did you mean prod?", "captf-c-prdo-plan")

	file := filepath.Join(t.TempDir(), "terraform.tfstate")
	if err := os.WriteFile(file, []byte(`{"version":4,"terraform_version":"1.9.0","serial":3,"lineage":"moved-in","resources":[]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	p.run(t, "state", "push", "staging", file).want(t, 0, "staging now has")
	p.run(t, "state", "show", "staging").want(t, 0, "moved-in")
}

func TestLaunchDoesNotGuess(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	c := stored(t, *statetest.New(t, server), "Workspace.example.com", "app")
	stored(t, *c, "Workspace.other.io", "app")
	torn := stored(t, *c, naming.Machine, "torn")
	putLockLease(t, torn)
	torn.Change(t, 0, func(s *corev1.Secret) { s.Labels[naming.LabelCluster] = "other" })
	p := launcher(t, c)
	for _, test := range []struct {
		arg, says      string
		doctor, launch int
	}{
		{"app", "write one of Workspace.example.com/app, Workspace.other.io/app", 2, 2},
		{"workspace/app", `"app" is ambiguous`, 2, 2},
		{"workspace/torn", `nothing for a stack of kind workspace named "torn"`, 1, 2},
		{"td/app", `kind "td" is unknown`, 2, 2},
		{"tfstate-default-0000000000000000-m", "has the suffix 0000000000000000-m", 1, 2},
		{"tm/torn", `disagree: some say "other", some "prod"`, 1, 1},
	} {
		p.run(t, "doctor", test.arg).want(t, test.doctor, test.says)
		for _, op := range []string{"apply", "destroy"} {
			p.run(t, "launch", op, test.arg, "--image", "module", "--detach", "--auto-approve").want(t, test.launch, test.says)
		}
	}
	jobs, err := server.Clientset().BatchV1().Jobs(c.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil || len(jobs.Items) > 0 {
		t.Errorf("jobs %v, error %v; want none", jobs, err)
	}
}
