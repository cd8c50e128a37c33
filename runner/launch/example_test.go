package launch_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// A controller describes its object in a Spec, and calls Reconcile whenever the object or one of its Jobs
// changes. It copies the conditions into the object's status, and comes back after status.After.
func ExampleLauncher_Reconcile() {
	ctx := context.Background()
	client := fake.NewClientset() // a controller has kubernetes.NewForConfig
	files, err := launch.Root{Variables: map[string]json.RawMessage{"cidr": []byte(`"10.0.0.0/16"`)}}.Files()
	if err != nil {
		log.Fatal(err)
	}
	for range 2 { // the second launcher finds the Job of the first, as after a restart
		launcher := &launch.Launcher{Clients: launch.NewClients(client, "infra"), MaxRunning: 10}
		status, err := launcher.Reconcile(ctx, launch.Spec{
			Owner:    corev1.ObjectReference{APIVersion: "example.com/v1", Kind: "Network", Namespace: "infra", Name: "prod", UID: "4f1c"},
			Files:    files, // the variables, from launch.Root
			Template: launch.Template{Image: "example.com/network:1", RunnerImage: "example.com/captf-runner:1"},
			Schedule: launch.Schedule{DriftEvery: time.Hour},
		})
		if err != nil {
			log.Fatal(err)
		}
		ready := status.Conditions[0]
		fmt.Printf("%s: %s is %s (%s), again in %s\n", status.Decision.Action, ready.Type, ready.Status, ready.Reason, status.After)
	}
	// Output:
	// Start: Ready is False (OperationDue), again in 30s
	// Follow: Ready is False (JobRunning), again in 30s
}

// onePlan asks for a single plan of the state prod. It is no object in the API server, so it has no Reference.
type onePlan struct{}

func (onePlan) Identity() naming.Object {
	return naming.Object{Kind: naming.Cluster, Namespace: "infra", Name: "prod"}
}

func (onePlan) Reference() corev1.ObjectReference { return corev1.ObjectReference{} }

// Desired has a Tick that tells this run from earlier ones. With Once, a failure is not retried.
func (onePlan) Desired() launch.Desired {
	return launch.Desired{Op: naming.Plan, Tick: "pipeline 42", Once: true}
}

func (onePlan) Template() launch.Template {
	return launch.Template{Image: "example.com/network:1", RunnerImage: "example.com/captf-runner:1"}
}

func (onePlan) Files(context.Context) (map[string][]byte, error) { return launch.Root{}.Files() }

// A program runs a single Job by making passes until the Job is booked.
func ExampleLauncher_Pass() {
	ctx := context.Background()
	client := fake.NewClientset() // a program has kubernetes.NewForConfig
	launcher := &launch.Launcher{Clients: launch.NewClients(client, "infra")}

	var object onePlan
	for {
		report, err := launcher.Pass(ctx, object)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(report.Decision.Action)
		run := report.Last(object.Desired())
		switch {
		case run != nil:
			fmt.Println(run.Op, run.Outcome.Verdict)
			return
		case report.Decision.Action == launch.Refuse:
			log.Fatal(report.Decision.Message)
		case !report.Again:
			completeJobs(ctx, client) // a program sleeps for report.After instead
		}
	}
	// Output:
	// Start
	// Book
	// Idle
	// plan Succeeded
}

// completeJobs stands in for the cluster, which would run them.
func completeJobs(ctx context.Context, client *fake.Clientset) {
	jobs := client.BatchV1().Jobs("infra")
	list, err := jobs.List(ctx, metav1.ListOptions{})
	if err != nil {
		log.Fatal(err)
	}
	for _, job := range list.Items {
		job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}}
		if _, err := jobs.UpdateStatus(ctx, &job, metav1.UpdateOptions{}); err != nil {
			log.Fatal(err)
		}
	}
}
