//go:build integration || matrix

package compat

import (
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// person uses captf launch in the namespace "launched".
type person struct {
	*shell
	server *kubetest.Server
}

// detach creates a Job, and returns its name.
func (p person) detach(args string) string {
	p.t.Helper()
	if strings.HasPrefix(args, "apply ") || strings.HasPrefix(args, "destroy ") {
		args += " --auto-approve"
	}
	return strings.TrimSpace(p.run(0, "captf launch "+args+" -n launched --detach"))
}

// finish runs a Job as its pod would, and books it. Both must end with this exit code. An interrupted pod counts as evicted.
func (p person) finish(code int, name string) *result.Result {
	p.t.Helper()
	client, ctx, pod := p.server.Clientset(), p.t.Context(), p.t.TempDir()
	job, err := client.BatchV1().Jobs("launched").Get(ctx, name, metav1.GetOptions{})
	check(p.t, err)
	args, env, err := jobtest.Mount(ctx, client, job, pod)
	check(p.t, err)
	access := "config_path=" + p.server.Kubeconfig(p.t, "launched", p.server.RunnerRules())
	for i, arg := range args {
		args[i] = strings.ReplaceAll(arg, " ", innerSpace)
	}
	line := strings.Replace(strings.Join(args, " "), "in_cluster_config=true", access, 1)
	inPod := shell{t: p.t, dir: pod, env: slices.Concat(p.env, env)}
	inPod.run(code, fmt.Sprintf("captf-runner %s --config %s --workdir work --result result", line, pod+naming.ConfigPath))

	message := read(p.t, inPod.path("result"))
	end := jobtest.End{Code: int32(code), Message: string(message), Disrupted: code == result.ExitRetry}
	if code != 0 {
		end.Condition = batchv1.JobReasonPodFailurePolicy
	}
	check(p.t, jobtest.Kubelet{Client: client, Object: naming.Object{Namespace: "launched"}}.Run(ctx, name, end))
	p.run(code, "captf launch attach -n launched "+name)
	r, err := result.Decode(message)
	check(p.t, err)
	return r
}

// keepOnly deletes the other Jobs. All Jobs are new, and so the earlier ones would pass for later than this one.
func (p person) keepOnly(name string, jobs []batchv1.Job) {
	background := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	for _, job := range jobs {
		if job.Name != name {
			check(p.t, p.server.Clientset().BatchV1().Jobs("launched").Delete(p.t.Context(), job.Name, background))
		}
	}
}
