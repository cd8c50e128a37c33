//go:build integration

package compat

import (
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestWorkspaces has today's controller take over from the one of abae404.
func TestWorkspaces(t *testing.T) {
	f := newFleet(unpack(t, "fleet.tar.gz"), kubetest.Shared(t))
	f.env = append(f.env, "CAPTF_BIN="+tools.Bin(t, "terraform"))
	f.loadWorkspaces()
	f.wantAnswers() // among them the stored plan
	waiting := f.status("waiting", "plan")

	// The image "second" does not exist, so only the applied record can make the destroy work.
	f.patch("applied", `{"image": "second"}`)
	check(t, f.workspaces.Delete(t.Context(), "applied", metav1.DeleteOptions{}))
	f.wantRefused("waiting", `{"resources": {"limits": {"memory": "1e1.5"}}}`) // it would stop the controller's watch
	f.wantRefused("waiting", `{"driftEvery": "1d"}`)
	f.patch("waiting", `{"resources": {"requests": {"cpu": 1}, "limits": {"memory": "1.5Gi"}}}`)
	f.patch("waiting", `{"paused": true}`) // or its new plan would race with the destroy
	f.startController()
	if runner := f.runJob(0).Spec.Template.Spec.Containers[0]; runner.Image != "first" || !slices.Contains(runner.Args, "--op=destroy") {
		t.Fatalf("the first Job runs %s %q, want a destroy with the applied image", runner.Image, runner.Args)
	}
	f.await("the end of the deletion", func() bool {
		_, err := f.workspaces.Get(t.Context(), "applied", metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	})

	f.patch("waiting", `{"paused": false, "approvedPlan": "`+waiting+`"}`)
	f.runJob(0) // a plan is tied to the UID of the last apply, which loading has changed: its p2 hash must come out the same
	runner := f.runJob(0).Spec.Template.Spec.Containers[0]
	if !slices.Contains(runner.Args, "--expect-plan="+waiting) {
		t.Fatalf("the last Job runs %q, want an apply of the approved plan", runner.Args)
	}
	if r := runner.Resources; r.Requests.Cpu().String() != "1" || r.Limits.Memory().String() != "1536Mi" {
		t.Errorf("the last Job has the resources %v", r)
	}
	f.await("the new outputs", func() bool { return f.status("waiting", "outputs", "name") == "two" })

	f.wantRefused("waiting", `{"refreshEvery": "1d"}`)
	f.patch("waiting", `{"refreshEvery": "1s"}`)
	if args := f.runJob(0).Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--op=refresh") {
		t.Fatalf("the last Job runs %q, want a refresh", args)
	}

	f.write(runner.Image+"/broken.tf", "nonsense {}")
	f.runJob(1)
	var screen []byte
	f.await("the doctor to name the retry", func() bool {
		screen, _ = f.command("captf doctor waiting -n fleet").Output() // it exits with 1
		return strings.Contains(string(screen), "the controller tries again")
	})
	if strings.Count(string(screen), "Unsupported block type") != 1 {
		t.Errorf("the doctor does not print the error once:\n%s", screen)
	}
}

func (f fleet) wantRefused(name, spec string) {
	f.t.Helper()
	_, err := f.workspaces.Patch(f.t.Context(), name, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
	if !apierrors.IsInvalid(err) {
		f.t.Fatalf("%s: %v, want it refused", spec, err)
	}
}

// TestWitnesses deletes the Workspaces of b827d82 while no controller runs. Only its witness Lease
// says that one of them was orphaned, and must keep its resources.
func TestWitnesses(t *testing.T) {
	f := newFleet(unpack(t, "witnessed.tar.gz"), kubetest.Shared(t))
	f.env = append(f.env, "CAPTF_BIN="+tools.Bin(t, "terraform"))
	f.loadWorkspaces()
	orphaned, err := f.workspaces.Get(t.Context(), "orphaned", metav1.GetOptions{})
	check(t, err)
	disown := []byte(`{"metadata": {"ownerReferences": null}}`) // as the garbage collector would
	_, err = f.server.Clientset().CoordinationV1().Leases("fleet").Patch(t.Context(), "captf-witness-"+string(orphaned.GetUID()), types.MergePatchType, disown, metav1.PatchOptions{})
	check(t, err)
	check(t, f.workspaces.DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))

	f.startController()
	if job := f.runJob(0); !strings.Contains(job.Name, "deleted") || !slices.Contains(job.Spec.Template.Spec.Containers[0].Args, "--op=destroy") {
		t.Fatalf("the first Job is %s, want the destroy of the deleted Workspace", job.Name)
	}
	f.await("the end of both deletions", func() bool {
		left, err := f.workspaces.List(t.Context(), metav1.ListOptions{})
		return err == nil && len(left.Items) == 0
	})
	f.wantAnswers() // the state of the orphaned one
}

// loadWorkspaces creates the fixture's objects. Today's CRD must keep every field of a Workspace.
func (f fleet) loadWorkspaces() {
	objects := string(read(f.t, f.path("objects.json")))
	for _, released := range decode[[]unstructured.Unstructured](f.t, read(f.t, f.path("workspaces.json"))) {
		released.SetResourceVersion("")
		w, err := f.workspaces.Create(f.t.Context(), &released, metav1.CreateOptions{})
		check(f.t, err)
		w.Object["status"] = released.Object["status"]
		w, err = f.workspaces.UpdateStatus(f.t.Context(), w, metav1.UpdateOptions{})
		check(f.t, err)
		for _, part := range []string{"spec", "status"} {
			wantFields(f.t, part, encode(f.t, released.Object[part]), encode(f.t, w.Object[part]))
		}
		objects = strings.ReplaceAll(objects, string(released.GetUID()), string(w.GetUID()))
	}
	f.write("objects.json", objects)
	f.create(f.server, "fleet")
}
