//go:build integration

package launch

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/launchtest"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/test/transcript"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

func TestMain(m *testing.M) { os.Exit(kubetest.Run(m)) }

// poll is the pause between a launcher's passes. Each makes a dozen requests, which would cost more than the runs.
const poll = 400 * time.Millisecond

// site is a namespace, a folder with a module, and a person who launches tc/prod.
type site struct {
	*testing.T
	client     kubernetes.Interface
	object     naming.Object
	kubeconfig string // of the Jobs
	runtime    string
	dir        string
	env        []string // of the pods, beyond that of their Jobs
	ownSecrets []string // the names of those that the test has made itself
	// kubelet runs the pods that are due.
	kubelet func()
	// whileRunning, if not nil, is called once a pod's runner has started.
	whileRunning func(runner *os.Process)

	// startsNoPods makes each pod vanish before its runner has started.
	startsNoPods bool
	// podsLackJobs gives the pod of a plain Job no owner, as under a workflow engine.
	podsLackJobs bool
	// isPrivileged is true in a test with the tag privileged, which may run a plain Job even with -short.
	isPrivileged bool
	// losesPods makes a killed pod vanish with its result, as on a lost node.
	losesPods bool
	// disrupted is true if Kubernetes has taken away the pods that fail.
	disrupted bool

	// keyboard, if not nil, is a terminal.
	keyboard io.Reader
	screen   *transcript.Transcript
	ran      []batchv1.Job
	log      string   // of the last pod
	logs     []string // of all pods
	// leavesLocks is for a run that exits by itself with its lock Lease held, as it may with an own backend.
	leavesLocks bool
}

func newSite(t *testing.T, runtime tools.Runtime, module string) *site {
	t.Parallel()
	return newSerialSite(t, runtime, module)
}

// newSerialSite is for a test that sets variables of the person's shell.
func newSerialSite(t *testing.T, runtime tools.Runtime, module string) *site {
	return newSiteOn(t, kubetest.Shared(t), runtime, module)
}

func newSiteOn(t *testing.T, server *kubetest.Server, runtime tools.Runtime, module string) *site {
	s := &site{T: t, client: server.Clientset(), runtime: runtime.Path, dir: t.TempDir()}
	s.kubelet = s.runPods
	s.object = naming.Object{Kind: naming.Cluster, Namespace: server.Namespace(t), Name: "prod", Cluster: "prod"}
	s.kubeconfig = server.Kubeconfig(t, s.object.Namespace, server.RunnerRules())
	s.write("main.tf", module)
	t.Cleanup(s.wantStoredObjectsDocumented)
	return s
}

func eachRuntime(t *testing.T, module string, test func(*site)) {
	t.Parallel()
	for _, runtime := range tools.EitherRuntime(t) {
		t.Run(runtime.Name, func(t *testing.T) { test(newSite(t, runtime, module)) })
	}
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) write(name, text string) {
	s.check(os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

// journal returns the journal of the state with this suffix.
func (s *site) journal(suffix string) *journal.Handle {
	return store.Store{Secrets: s.client.CoreV1().Secrets(s.object.Namespace)}.Journal(suffix)
}

// inScript adds --auto-approve to the words after "captf launch", if they are an apply or a destroy without an approval.
func inScript(command string) string {
	op, _, _ := strings.Cut(command, " ")
	if (op == "apply" || op == "destroy") && !strings.Contains(command, "--approve") {
		return command + " --auto-approve"
	}
	return command
}

// launch runs a command, in which DIR stands for the folder, with the pods of its Jobs. It returns what
// the command prints for scripts.
func (s *site) launch(code int, command string, says ...string) string {
	s.Helper()
	var out transcript.Transcript
	s.screen = &transcript.Transcript{}
	env := launchtest.Env{
		In: s.keyboard, Terminal: s.keyboard != nil, Out: &out, Err: s.screen, Poll: poll,
		Connect: func() (kubernetes.Interface, string, error) { return s.client, s.object.Namespace, nil },
	}
	if s.keyboard == nil {
		command = inScript(command)
	}
	words := strings.Fields(strings.ReplaceAll(command, "DIR", s.dir))
	words = slices.Insert(words, 1, "tc/"+s.object.Name)
	ctx, ended := context.WithTimeoutCause(s.Context(), 5*time.Minute, errors.New("the command does not end"))
	var got int
	var err error
	go func() { got, err = launchtest.Run(ctx, env, words); ended() }()
	for ctx.Err() == nil {
		s.kubelet()
		time.Sleep(poll / 5)
	}
	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		s.Fatalf("launch %s: %v\n%s", command, cause, s.screen)
	}
	if err != nil {
		_, _ = io.WriteString(s.screen, err.Error())
	}
	if got != code {
		s.Fatalf("launch %s: exit %d, want %d\n%s%s", command, got, code, s.log, s.screen)
	}
	for _, text := range says {
		if !strings.Contains(out.String()+s.screen.String(), text) {
			s.Errorf("launch %s does not say %q:\n%s%s", command, text, &out, s.screen)
		}
	}
	return strings.TrimSpace(out.String())
}

// runPods runs the Jobs that have not run yet.
func (s *site) runPods() {
	jobs, err := s.client.BatchV1().Jobs(s.object.Namespace).List(s.Context(), metav1.ListOptions{})
	s.check(err)
	for _, job := range jobs.Items {
		if !slices.ContainsFunc(s.ran, func(j batchv1.Job) bool { return j.UID == job.UID }) {
			s.ran = append(s.ran, job)
			s.check(jobtest.Kubelet{Client: s.client, Object: s.object}.Run(s.Context(), job.Name, s.runPod(&job)))
		}
	}
}

func (s *site) runPod(job *batchv1.Job) jobtest.End {
	if s.startsNoPods {
		return jobtest.End{NoPod: true, Condition: batchv1.JobReasonBackoffLimitExceeded}
	}
	pod := s.TempDir()
	args, env, err := jobtest.Mount(s.Context(), s.client, job, pod)
	s.check(err)
	end, killed := s.runRunner(pod, args, env)
	if killed || s.leavesLocks {
		s.leaveLockTo(job.Name)
	}
	if killed && s.losesPods {
		return jobtest.End{NoPod: true, Condition: batchv1.JobReasonBackoffLimitExceeded}
	}
	if end.Code != 0 {
		end.Condition = batchv1.JobReasonPodFailurePolicy
		end.Disrupted = s.disrupted
		end.NoPod = s.disrupted
	}
	return end
}

// runRunner runs the runner's container, whose volumes are in the folder pod.
func (s *site) runRunner(pod string, args, env []string) (end jobtest.End, killed bool) {
	args = slices.DeleteFunc(args, func(arg string) bool { return strings.Contains(arg, "in_cluster_config") })
	message := filepath.Join(pod, "termination-log")
	cmd := exec.CommandContext(s.Context(), tools.Build(s, "./cmd/captf-runner"), slices.Insert(args, flagsEnd(args), "--bin", s.runtime, "--result", message,
		"--backend-config=config_path="+s.kubeconfig, "--config", pod+naming.ConfigPath, "--workdir", pod+naming.WorkPath)...)
	cmd.Env = slices.Concat(env, s.env, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + pod})
	var log strings.Builder
	cmd.Stdout, cmd.Stderr = &log, &log
	s.check(cmd.Start())
	if s.whileRunning != nil {
		s.whileRunning(cmd.Process)
	}
	_ = cmd.Wait() // the exit code tells
	result, err := os.ReadFile(message)
	s.check(err)
	end = jobtest.End{Message: string(result), Code: int32(cmd.ProcessState.ExitCode())}
	status := cmd.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		end.Code = 128 + int32(status.Signal())
	}
	s.log = log.String()
	s.logs = append(s.logs, s.log)
	return end, status.Signaled()
}

// flagsEnd returns the index of the -- before the command of an exec, or else the length.
func flagsEnd(args []string) int { return slices.Index(append(slices.Clone(args), "--"), "--") }

// state returns what the state has, or nil if there is none.
func (s *site) state() *state.Summary {
	s.Helper()
	set, err := chunks.API{Secrets: s.client.CoreV1().Secrets(s.object.Namespace)}.Gather(s.Context(), s.object)
	s.check(err)
	sum, err := set.Read(false)
	if errors.Is(err, state.NotFound) {
		return nil
	}
	s.check(err)
	return sum
}

// kept returns all that the applied record holds.
func (s *site) kept() (text string) {
	secret, err := s.client.CoreV1().Secrets(s.object.Namespace).Get(s.Context(), naming.AppliedSecret(naming.Suffix(s.object)), metav1.GetOptions{})
	if err != nil {
		return ""
	}
	for name, content := range secret.Data {
		text += name + "\n" + string(content)
	}
	return text
}

func (s *site) wantResources(n int) {
	s.Helper()
	if sum := s.state(); sum == nil && n > 0 || sum != nil && sum.Resources != n {
		s.Fatalf("want %d resources, the state has %+v\n%s", n, sum, s.screen)
	}
}
