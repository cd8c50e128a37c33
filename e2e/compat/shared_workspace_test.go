//go:build integration

package compat

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// fleet is the example controller and the Workspaces of the namespace "fleet". The controller and the
// runner are real; the image NAME is the folder NAME of the shell.
type fleet struct {
	*shell
	server     *kubetest.Server
	workspaces dynamic.ResourceInterface
}

// newFleet installs the CRD of the checkout.
func newFleet(s *shell, server *kubetest.Server) fleet {
	s.namespace(server, "fleet")
	client := dynamic.NewForConfigOrDie(server.Config())
	var crd unstructured.Unstructured
	check(s.t, yaml.Unmarshal(read(s.t, filepath.Join(tools.Root(s.t), "examples/controller/crd/workspaces.yaml")), &crd))
	crds := client.Resource(crd.GroupVersionKind().GroupVersion().WithResource("customresourcedefinitions"))
	_, err := crds.Create(s.t.Context(), &crd, metav1.CreateOptions{})
	if !apierrors.IsAlreadyExists(err) { // from an earlier test
		check(s.t, err)
	}
	f := fleet{s, server, client.Resource(schema.GroupVersionResource{Group: "example.captf.io", Version: "v1alpha1", Resource: "workspaces"}).Namespace("fleet")}
	isServed := func() bool {
		_, err = f.workspaces.List(s.t.Context(), metav1.ListOptions{})
		return err == nil
	}
	if !f.happens(isServed) {
		stored, getErr := crds.Get(s.t.Context(), crd.GetName(), metav1.GetOptions{})
		check(s.t, getErr)
		s.t.Fatalf("the CRD is not served: %v\nits status: %v", err, stored.Object["status"])
	}
	return f
}

// happens reports whether a condition holds within a minute.
func (f fleet) happens(done func() bool) bool {
	return wait.PollUntilContextTimeout(f.t.Context(), 50*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) { return done(), nil }) == nil
}

// await waits for something that the controller does.
func (f fleet) await(what string, done func() bool) {
	f.t.Helper()
	if !f.happens(done) {
		f.t.Fatalf("waited in vain for %s\n%s", what, read(f.t, f.path("controller.log")))
	}
}

func (f fleet) startController() *child.Process {
	build := exec.Command("go", "build", "-C", filepath.Join(tools.Root(f.t), "examples/controller"), "-trimpath", "-ldflags", "-s -w", "-o", f.path("controller"))
	if out, err := build.CombinedOutput(); err != nil {
		f.t.Fatalf("build the controller: %v\n%s", err, out)
	}
	cmd := exec.Command(f.path("controller"), "--namespace", "fleet")
	cmd.Env = f.env
	controller, err := child.Start(cmd, f.path("controller.log"))
	check(f.t, err)
	f.t.Cleanup(controller.Kill)
	return controller
}

func (f fleet) patch(name, spec string) {
	_, err := f.workspaces.Patch(f.t.Context(), name, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
	check(f.t, err)
}

// status returns a field of a Workspace's status as text, or "" if there is none.
func (f fleet) status(name string, field ...string) string {
	w, err := f.workspaces.Get(f.t.Context(), name, metav1.GetOptions{})
	check(f.t, err)
	text, _, _ := unstructured.NestedString(w.Object, append([]string{"status"}, field...)...)
	return text
}

// runJob waits for a Job that has not run, and runs it as its pod would.
func (f fleet) runJob(code int) (job batchv1.Job) {
	f.t.Helper()
	client, ctx := f.server.Clientset(), f.t.Context()
	f.await("a Job with its Secrets", func() bool {
		jobs, err := client.BatchV1().Jobs("fleet").List(ctx, metav1.ListOptions{})
		check(f.t, err)
		for _, job = range jobs.Items {
			if len(job.Status.Conditions) == 0 {
				return f.mount(job.Name+"-config", job.Name+"/config", job.Spec.Template.Spec.Containers[0].Image)
			}
		}
		return false
	})
	f.mount("captf-plan-key", "key", "")
	args := strings.NewReplacer(
		"in_cluster_config=true", "config_path="+f.server.Kubeconfig(f.t, "fleet", f.server.RunnerRules()), naming.KeyPath, "key",
	).Replace(strings.Join(job.Spec.Template.Spec.Containers[0].Args, " "))
	pod := *f.shell
	for _, variable := range job.Spec.Template.Spec.Containers[0].Env {
		if variable.Value != "" {
			pod.env = append(slices.Clip(pod.env), variable.Name+"="+variable.Value)
		}
	}
	pod.run(code, fmt.Sprintf("captf-runner %s --job-uid %s --config %[3]s/config --module %[3]s/config --workdir %[3]s/work --result result", args, job.UID, job.Name))
	end := jobtest.End{Code: int32(code), Message: string(read(f.t, f.path("result")))}
	if code != 0 {
		end.Condition = batchv1.JobReasonPodFailurePolicy
	}
	check(f.t, jobtest.Kubelet{Client: client, Object: naming.Object{Namespace: "fleet"}}.Run(ctx, job.Name, end))
	return job
}

// mount writes the files of a Secret, if it exists, with the folder of the image as the module.
func (f fleet) mount(name, dir, image string) bool {
	secret, err := f.server.Clientset().CoreV1().Secrets("fleet").Get(f.t.Context(), name, metav1.GetOptions{})
	for file, text := range secret.Data {
		f.write(dir+"/"+file, strings.ReplaceAll(string(text), naming.ModulePath, "../../../"+image))
	}
	return err == nil
}
