//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// The tests of this file have pods that others interfere with: a webhook that adds containers, and a queue.

// patchPod returns the flags that add this YAML to the spec of a launched pod.
func patchPod(t *testing.T, spec string) []string {
	return []string{"--job-patch", filetest.Tree(t, map[string]string{"patch": "spec: {template: {spec: " + spec + "}}"}) + "/patch"}
}

// With four containers, the kubelet keeps 3072 bytes of each termination message.
func TestResultOutlivesInjectedContainers(t *testing.T) {
	t.Parallel()
	const injected = `{name: %s, image: "localhost/captf-runner:dev", imagePullPolicy: Never, args: [version], ` +
		`securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}`
	flags := patchPod(t, "{initContainers: ["+fmt.Sprintf(injected, "one")+", "+fmt.Sprintf(injected, "two")+"]}")
	l := newLauncher(t, "opentofu")
	filetest.Put(t, l.root+"/many.tf", `resource "probe_file" "one_of_many_files" {
  count = 45
  path  = "/captf/work/${count.index}"
}`)
	hash := strings.TrimSpace(l.must(t, 0, "plan", flags...).out.String())
	l.begin(t, "apply", append(flags, "--approve", hash)...).ends(t, 0, "47 added")
	l.begin(t, "drift", append(flags, "--fail-on-drift")...).ends(t, 5, "found differences") // the files were lost with their pod
}

func TestCancelWhileAQueueSuspendsTheJob(t *testing.T) {
	t.Parallel()
	l := newLauncher(t, "opentofu")
	l.files(t, "5m")
	d := l.begin(t, "apply", patchPod(t, "{containers: [{name: runner, lifecycle: {preStop: {sleep: {seconds: 20}}}}]}")...)
	d.says(t, "probe_file.second: Creating")
	namespace, job := l.object.Namespace, l.activeJob(t).Name
	kubectl(t, "-n", namespace, "patch", "job", job, "-p", `{"spec":{"suspend":true}}`)
	poll(t, "the pod's deletion", func(context.Context) (bool, error) {
		return kubectl(t, "-n", namespace, "get", "pods", "-o", "jsonpath={.items[*].metadata.deletionTimestamp}") != "", nil
	})
	l.interrupts <- os.Interrupt
	d.says(t, "is cancelled")
	if _, err := tryKubectl(t, "-n", namespace, "patch", "job", job, "-p", `{"spec":{"suspend":false}}`); err == nil {
		t.Fatal("the queue can resume the cancelled Job")
	}
	d.ends(t, 3)
	l.files(t, "0s")
	l.finishAfterAnswer(t)
}
