package launch_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/launch"
)

// network is a custom resource.
type network struct {
	metav1.ObjectMeta
	Spec struct {
		Variables map[string]json.RawMessage
		Answers   []launch.Answer
	}
	Status struct {
		Applied, ApplyStarted bool
		Conditions            []metav1.Condition
		Questions             []launch.Question
	}
}

// stacks is what a controller needs of a launcher. Its author declares it, so that a test can answer in its place.
type stacks interface {
	Reconcile(context.Context, launch.Spec) (launch.Status, error)
}

var _ stacks = (*launch.Launcher)(nil)

type networkController struct {
	launcher stacks
	get      func(ctx context.Context, namespace, name string) (metav1.Object, error) // asks the API server
}

// reconcile changes n. Its caller has added the finalizer, and saves n even after an error.
func (c networkController) reconcile(ctx context.Context, n *network) (time.Duration, error) {
	files, err := launch.Root{Variables: n.Spec.Variables}.Files() // a root module that calls /captf/module in Image
	if err != nil {
		return 0, err
	}
	status, err := c.launcher.Reconcile(ctx, launch.Spec{
		Owner: corev1.ObjectReference{APIVersion: "example.com/v1", Kind: "Network",
			Namespace: n.Namespace, Name: n.Name, UID: n.UID, ResourceVersion: n.ResourceVersion},
		Files:    files,
		Template: launch.Template{Image: "example.com/network:1", RunnerImage: "example.com/captf-runner:1"},
		Schedule: launch.Schedule{DriftEvery: time.Hour, Applied: n.Status.Applied, ApplyStarted: n.Status.ApplyStarted}.For(n),
		Answers:  n.Spec.Answers,
		Reread:   func(ctx context.Context) (metav1.Object, error) { return c.get(ctx, n.Namespace, n.Name) }, // never from a cache
	})
	for _, condition := range status.Conditions {
		meta.SetStatusCondition(&n.Status.Conditions, condition)
	}
	n.Status.Applied = n.Status.Applied || meta.IsStatusConditionTrue(status.Conditions, launch.ConditionReady)
	n.Status.ApplyStarted = status.ApplyStarted
	if status.Questions != nil {
		n.Status.Questions = status.Questions
	}
	if status.Gone {
		n.Finalizers = slices.DeleteFunc(n.Finalizers, func(f string) bool { return f == "example.com/destroy" })
	}
	return status.After, err
}

// scripted returns one status, and keeps the spec that it was given.
type scripted struct {
	status launch.Status
	got    launch.Spec
}

func (s *scripted) Reconcile(_ context.Context, spec launch.Spec) (launch.Status, error) {
	s.got = spec
	return s.status, nil
}

// The unit test of a controller needs no cluster. It checks the spec that the controller makes of its object, and what
// the controller does with a status.
func Example_unitTest() {
	ctx := context.Background()
	launcher := &scripted{status: launch.Status{
		ApplyStarted: true,
		Conditions:   []metav1.Condition{{Type: launch.ConditionReady, Status: metav1.ConditionFalse, Reason: launch.ReasonNeedsAnswer}},
		Questions:    []launch.Question{{ID: "q-1", Address: "aws_vpc.main", Blocks: true}},
	}}
	controller := networkController{launcher: launcher}
	n := &network{Name: "prod", Finalizers: []string{"example.com/destroy"}}

	_, err := controller.reconcile(ctx, n)
	fmt.Println(n.Status.Conditions[0].Reason, n.Status.Questions[0].Address, err)

	n.DeletionTimestamp = new(metav1.Now())
	launcher.status = launch.Status{Gone: true}
	_, err = controller.reconcile(ctx, n)
	fmt.Println(launcher.got.Schedule.Deleting, launcher.got.Schedule.ApplyStarted, n.Finalizers, err)
	// Output:
	// AnswerNeeded aws_vpc.main <nil>
	// true true [] <nil>
}
