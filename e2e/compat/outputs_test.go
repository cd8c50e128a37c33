//go:build integration

package compat

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The output follows a data source, so it changes without any drift.
func TestCheckWithoutDriftPassesANewOutputToTheControllersSecret(t *testing.T) {
	f := newPolicyFleet(t)
	publish := func(address string) {
		f.write("upstream.tfstate", `{"version": 4, "serial": 1, "lineage": "l", "resources": [],
			"outputs": {"address": {"value": "`+address+`", "type": "string"}}}`)
	}
	awaitOutput := func(address string) {
		f.await("the output "+address, func() bool {
			secret, err := f.server.Clientset().CoreV1().Secrets("fleet").Get(t.Context(), "passed", metav1.GetOptions{})
			return err == nil && string(secret.Data["address"]) == address
		})
	}
	f.write("follower/main.tf", fmt.Sprintf(`data "terraform_remote_state" "upstream" {
  backend = "local"
  config  = { path = %q }
}
resource "terraform_data" "unchanged" {}
output "address" { value = data.terraform_remote_state.upstream.outputs.address }`, f.path("upstream.tfstate")))
	publish("old")
	f.add("spec: {image: follower, outputs: [address], outputsSecret: passed}")
	f.startController()
	f.runJob(0)
	awaitOutput("old")

	publish("new")
	f.patch("app", `{"driftEvery": "5s"}`)
	if job := f.runJob(0); !strings.Contains(job.Name, "-drift-") {
		t.Fatalf("the Job %s is no drift check", job.Name)
	}
	awaitOutput("new")
}
