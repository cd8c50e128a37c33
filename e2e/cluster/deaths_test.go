//go:build e2e

package cluster

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// deaths returns faults in which the pod is deleted.
func deaths() []fault {
	deleted := func(options metav1.DeleteOptions) func(*testing.T, *subject, *batchv1.Job) {
		return func(t *testing.T, s *subject, job *batchv1.Job) {
			s.awaitSecond(t)
			s.deletePod(t, job, options)
		}
	}
	now := metav1.DeleteOptions{GracePeriodSeconds: new(int64)}
	return []fault{
		{name: "none", variant: true, variables: quick, ends: succeeded, locks: free},
		{name: "pod deleted", variables: slower, hit: deleted(metav1.DeleteOptions{}), ends: interrupted, locks: free},
		{
			// The kubelet still gives the processes two seconds, which may be enough for the
			// runner. If it leaves a lock, that lock is stale.
			name: "pod deleted without grace", variables: slower, hit: deleted(now), locks: freeOrStale,
			ends: func(e ending) bool { return e.condition == string(launch.Interrupted) },
		},
		{
			name: "pod deleted without grace, provider deaf", variant: true, variables: stubborn, hit: deleted(now), locks: freeOrStale,
			ends: func(e ending) bool { return e.condition == string(launch.Interrupted) },
		},
		{
			// The Job controller deletes the pod, but the result must still be known.
			name: "activeDeadlineSeconds", variables: slower, hit: expire, ends: interrupted, locks: free,
		},
	}
}

// expire moves the Job's deadline into the past. A short deadline from the start would also count the wait for the
// scheduler, which does not see a new claim for up to half a minute after a restart of the API server.
func expire(t *testing.T, s *subject, job *batchv1.Job) {
	s.awaitSecond(t)
	kubectl(t, "-n", job.Namespace, "patch", "job", job.Name, "-p", `{"spec":{"activeDeadlineSeconds":1}}`)
}

func deadline(after time.Duration) func(*launch.Template) {
	return func(t *launch.Template) { t.Deadline = after }
}

// kills returns faults in which the kernel kills processes because the pod's memory is used up.
func kills() []fault {
	return []fault{
		{
			// The kernel may kill the runner too. With cgroup v2, the kubelet tells it to kill the whole container.
			name: "runtime out of memory", variables: balloon, template: memory("300Mi"), locks: freeOrStale,
			ends: func(e ending) bool { return outlivedItsRuntime(e) || oomKilled(e) },
		},
		{
			name: "runner out of memory", variables: slower, template: filled("300Mi"), locks: stale,
			hit: func(t *testing.T, s *subject, job *batchv1.Job) {
				s.awaitSecond(t)
				exhaust(t, preferRunner(t, job))
			},
			ends: oomKilled,
		},
	}
}

// outlivedItsRuntime reports whether a runner has released the lock of its killed runtime, and asks
// for a person because the first file was not saved.
func outlivedItsRuntime(e ending) bool {
	return failed(result.ExitPerson, result.KindStep, result.ReasonKilled)(e) && e.result.Lock != nil && e.result.Lock.Released
}

// oomKilled reports whether the kernel has killed a runner, which left a partial result.
func oomKilled(e ending) bool {
	return e.reason == "OOMKilled" && e.exit == 137 && e.result != nil && e.result.Partial
}

// memory limits the memory of a Job's runner, and leaves recovery to the journal.
func memory(size string) func(*launch.Template) {
	return func(t *launch.Template) {
		t.NoCheckpoint = true
		t.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(size)}
	}
}

// guaranteed gives the pod the QoS class Guaranteed, too: its processes then have the lowest OOM score.
func guaranteed(pod *corev1.PodSpec, size string) {
	same := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(size), corev1.ResourceCPU: resource.MustParse("400m")}
	for _, containers := range [][]corev1.Container{pod.InitContainers, pod.Containers} {
		for i := range containers {
			containers[i].Resources = corev1.ResourceRequirements{Limits: same, Requests: same}
		}
	}
}

// filled limits the pod's memory, and adds a folder in memory: its files count towards the limit
// but belong to no process.
func filled(size string) func(*launch.Template) {
	return adjusted(func(pod *corev1.PodSpec) {
		guaranteed(pod, size)
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "memory",
			EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}})
		pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "memory", MountPath: "/captf/memory"})
	})
}

// adjusted adds a change to the pods of a template.
func adjusted(change func(*corev1.PodSpec)) func(*launch.Template) {
	return func(t *launch.Template) {
		before := t.Adjust
		t.Adjust = func(job *batchv1.Job) {
			before(job)
			change(&job.Spec.Template.Spec)
		}
	}
}

// preferRunner makes the kernel kill the runner of a Job first, instead of the process with the
// most memory. Processes that the runner has already started keep their own score. It returns the
// runner's folder in /proc.
func preferRunner(t *testing.T, job *batchv1.Job) (proc string) {
	t.Helper()
	if proc = runnerProcess(t, job); proc == "" {
		t.Fatal("the runner of the Job is not among the processes of this machine")
	}
	if err := os.WriteFile(filepath.Join(proc, "oom_score_adj"), []byte("1000"), 0o600); err != nil {
		t.Fatal(err)
	}
	return proc
}

// runnerProcess returns the folder in /proc of a Job's runner on this machine, empty if there is
// none. It compares the namespace, too, because another one may have a Job with the same name.
func runnerProcess(t *testing.T, job *batchv1.Job) string {
	t.Helper()
	commands, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	name, namespace := []byte("--job-name="+job.Name+"\x00"), []byte("namespace="+job.Namespace+"\x00")
	for _, path := range commands {
		command, err := os.ReadFile(path)
		if err == nil && bytes.HasPrefix(command, []byte("/captf/bin/captf-runner\x00")) && bytes.Contains(command, name) && bytes.Contains(command, namespace) {
			return filepath.Dir(path)
		}
	}
	return ""
}

// exhaust uses up the memory of a process's container, with a file that counts towards its limit.
func exhaust(t *testing.T, proc string) {
	t.Helper()
	groups, err := os.ReadFile(filepath.Join(proc, "cgroup"))
	if err != nil {
		t.Fatal(err)
	}
	group := "/sys/fs/cgroup"
	for line := range strings.Lines(string(groups)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if fields[1] == "memory" {
			group += "/memory" + fields[2]
		} else if fields[0] == "0" && len(strings.Split(string(groups), "\n")) == 2 {
			group += fields[2] // cgroup v2
		}
	}
	fill := `echo $$ >"$0/cgroup.procs" && exec dd if=/dev/zero of="$1/root/captf/memory/fill" bs=1M count=400`
	out, err := exec.Command("sh", "-c", fill, group, proc).CombinedOutput()
	t.Logf("fill the memory of %s: %v\n%s", group, err, out)
}
