//go:build matrix && torture

package cloud

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	authenticationv1 "k8s.io/api/authentication/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

const trialsPerSeed = 24

// jobRow is one way to run the Job of deploy/examples/apply.yaml.
type jobRow struct {
	name, root string
	day        int
	published  harness.Rate // the row has as many trials as this figure
	// rights are those of the Job's account in the whole cluster, beside the shipped Role.
	rights []rbacv1.PolicyRule
	flags  []string
}

func everythingIn(groups ...string) []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{{APIGroups: groups, Resources: []string{"*"}, Verbs: []string{"*"}}}
}

var configMaps = []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}}

var jobRows = []jobRow{
	{"bootstrap", "bootstrap", 1, harness.Rate{Finished: 72, Of: 72}, everythingIn("*"), nil},
	{"without-crds", "bootstrap", 1, harness.Rate{Finished: 72, Of: 72}, everythingIn("", rbacv1.GroupName), nil},
	{"adopting", "bootstrap", 1, harness.Rate{Finished: 24, Of: 24}, everythingIn("*"), []string{"--adopt-by-name"}},
	{"second-day", "second-day", 2, harness.Rate{Finished: 20, Of: 20}, everythingIn("", rbacv1.GroupName), nil},
	{"tenants", "tenants", 1, harness.Rate{Finished: 20, Of: 20}, configMaps, nil},
	{"installs", "charts", 1, harness.Rate{Finished: 10, Of: 10}, everythingIn("*"), nil},
	{"upgrades", "charts", 2, harness.Rate{Finished: 6, Of: 6}, everythingIn("*"), nil},
}

func jobRates(t *testing.T) {
	for _, row := range jobRows {
		t.Run(row.name, row.run)
	}
}

// run kills one apply at a time, because load flatters the rate. The retries follow side by side, since each may have to
// wait before its search.
func (row jobRow) run(t *testing.T) {
	var board scoreboard
	t.Cleanup(func() {
		board.log(t)
		board.want(t, row.name, syscall.SIGKILL, row.published, row.published.Of)
	})
	want := map[string]undisturbed{}
	for _, runtime := range runtimes {
		want[runtime] = row.newSite(t, runtime).measure(t)
		t.Logf("%s takes %s, and leaves %d objects", runtime, want[runtime].took, len(want[runtime].objects))
	}
	for i := range row.published.Of {
		t.Run(fmt.Sprintf("%02d", i), func(t *testing.T) {
			random, runtime := rand.New(rand.NewPCG(uint64(88+i/trialsPerSeed), uint64(i%trialsPerSeed))), runtimes[i%2]
			s := row.newSite(t, runtime)
			for !s.kill(t, time.Duration(random.Float64()*float64(want[runtime].took))) {
				s = row.newSite(t, runtime)
			}
			if row.root != "charts" { // its retries have to meet a rollout that is still running
				t.Parallel()
			}
			again := s.retry(t, s)
			again.wantUndisturbed = func() {
				if diff := cmp.Diff(want[runtime].objects, s.objects(t)); diff != "" {
					t.Errorf("objects (-undisturbed +retried):\n%s", diff)
				}
				harness.WantChanges(t, s.startPod(t).Finish(t), result.Changes{})
			}
			again.judge(t, func(v verdict) { board.add(row.name, syscall.SIGKILL, v) })
		})
	}
}

// jobSite has the example's Job, and stands in for its controller and its kubelet.
type jobSite struct {
	*site
	client     kubernetes.Interface
	namespaces []string // that the root may use
	day        int
	flags      []string // after those of the example
	job        *batchv1.Job
	pod        *corev1.Pod // the last one
}

// newSite returns a site whose earlier days are applied.
func (row jobRow) newSite(t *testing.T, runtime string) *jobSite {
	text, err := os.ReadFile("testdata/rates/" + row.root + ".tf")
	must(t, err)
	s := &jobSite{site: newFixture(t, runtime, string(text)), flags: row.flags}
	s.useDefaults()
	s.client = s.kube.Server.Clientset()
	home := s.kube.Object.Namespace
	s.namespaces = []string{home + "-a", home + "-b", home + "-c"}
	s.grant(t, row.rights)
	s.Mirror = joinMirrors(t, tools.Clouds(t), tools.Providers(t)) // the providers use the pod's account
	s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: cache\nversion: 1.0.0\n")
	s.Write(t, "chart/templates/all.yaml", cacheChart)

	manifest, err := os.ReadFile("../../deploy/examples/apply.yaml")
	must(t, err)
	must(t, yaml.Unmarshal(manifest, &s.job))
	s.job, err = s.client.BatchV1().Jobs(home).Create(t.Context(), s.job, metav1.CreateOptions{})
	must(t, err)
	if row.root == "charts" {
		for _, name := range s.namespaces {
			s.rollOutIn(t, name)
		}
	}
	for s.day = 1; s.day < row.day; s.day++ {
		wantExitCode(t, s.startPod(t), 0)
	}
	return s
}

// grant gives the Job's account the shipped Role, and these rights in the whole cluster.
func (s *jobSite) grant(t *testing.T, rights []rbacv1.PolicyRule) {
	ctx, home, rbac := t.Context(), s.kube.Object.Namespace, s.client.RbacV1()
	meta, create := metav1.ObjectMeta{Name: home}, metav1.CreateOptions{}
	account := []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: home, Name: kubetest.JobAccount}}
	_, err := rbac.Roles(home).Create(ctx, &rbacv1.Role{ObjectMeta: meta, Rules: s.kube.Server.RunnerRules()}, create)
	must(t, err)
	_, err = rbac.RoleBindings(home).Create(ctx, &rbacv1.RoleBinding{ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: home}, Subjects: account}, create)
	must(t, err)
	_, err = rbac.ClusterRoles().Create(ctx, &rbacv1.ClusterRole{ObjectMeta: meta, Rules: rights}, create)
	must(t, err)
	_, err = rbac.ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: home}, Subjects: account}, create)
	must(t, err)
}

// rollOutIn makes each generation of a StatefulSet ready after five seconds. If that fails, the apply does.
func (s *jobSite) rollOutIn(t *testing.T, namespace string) {
	ctx, sets := t.Context(), s.client.AppsV1().StatefulSets(namespace)
	changes, err := sets.Watch(ctx, metav1.ListOptions{ResourceVersion: "0"})
	must(t, err)
	go func() {
		for change := range changes.ResultChan() {
			if set, ok := change.Object.(metav1.Object); ok {
				const ready = `{"metadata": {"resourceVersion": %q}, "status": {"observedGeneration": %d, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1}}`
				patch := fmt.Appendf(nil, ready, set.GetResourceVersion(), set.GetGeneration())
				time.AfterFunc(5*time.Second, func() {
					_, _ = sets.Patch(ctx, set.GetName(), types.MergePatchType, patch, metav1.PatchOptions{}, "status")
				})
			}
		}
	}()
}

// startPod reports that the last pod has ended, and starts the runner as process 1 of the next.
func (s *jobSite) startPod(t *testing.T) *harness.Live {
	ctx, home, core := t.Context(), s.job.Namespace, s.client.CoreV1()
	var err error
	if s.pod != nil {
		_, err = core.Pods(home).Patch(ctx, s.pod.Name, types.MergePatchType, []byte(`{"status": {"phase": "Failed"}}`), metav1.PatchOptions{}, "status")
		must(t, err)
	}
	owner := metav1.NewControllerRef(s.job, batchv1.SchemeGroupVersion.WithKind("Job"))
	meta := metav1.ObjectMeta{GenerateName: s.job.Name + "-", OwnerReferences: []metav1.OwnerReference{*owner}}
	s.pod, err = core.Pods(home).Create(ctx, &corev1.Pod{ObjectMeta: meta, Spec: s.job.Spec.Template.Spec}, metav1.CreateOptions{})
	must(t, err)
	bound := authenticationv1.TokenRequestSpec{BoundObjectRef: &authenticationv1.BoundObjectReference{APIVersion: "v1", Kind: "Pod", Name: s.pod.Name, UID: s.pod.UID}}
	token, err := core.ServiceAccounts(home).CreateToken(ctx, s.pod.Spec.ServiceAccountName, &authenticationv1.TokenRequest{Spec: bound}, metav1.CreateOptions{})
	must(t, err)
	config := s.kube.Server.Config()
	server, err := url.Parse(config.Host)
	must(t, err)
	account := filetest.Tree(t, map[string]string{"token": token.Status.Token, "namespace": home, "ca.crt": string(config.CAData)})
	cmd := exec.Command("unshare", slices.Concat(
		[]string{"--map-root-user", "--mount-proc", "--uts", "--pid", "--fork", "sh", "-c", kubetest.AsPod, account, s.pod.Name, s.Binary},
		s.pod.Spec.Containers[0].Args,
		[]string{"--root", s.Config, "--bin", s.Runtime.Path, "--providers", s.Mirror, "--workdir", s.Dir + "/" + s.pod.Name, "--result", s.Dir + "/result.json"},
		s.flags,
	)...)
	cmd.Dir = s.Dir
	cmd.Env = slices.Concat(s.Env, []string{
		"KUBERNETES_SERVICE_HOST=" + server.Hostname(), "KUBERNETES_SERVICE_PORT=" + server.Port(), "TF_VAR_prefix=" + home, fmt.Sprint("TF_VAR_day=", s.day),
	})
	return s.StartCommand(t, cmd)
}

// awaitOutput looks more often than the harness does, because all changes together may take under a second.
func awaitOutput(t *testing.T, l *harness.Live, holds func(stdout string) bool) {
	for !holds(l.Stdout.String()) {
		select {
		case <-l.Ended:
			if !holds(l.Stdout.String()) {
				t.Fatalf("the run has ended too early\n%s", l.Outcome(t))
			}
		case <-time.After(5 * time.Millisecond):
		}
	}
}

var (
	planSummary = regexp.MustCompile(`Plan: (\d+) to add, (\d+) to change, (\d+) to destroy`)
	changeEnds  = regexp.MustCompile(`: \w+ complete after`)
)

// changesHaveEnded counts a replacement as two changes, as the plan's summary does.
func changesHaveEnded(stdout string) bool {
	summary := planSummary.FindStringSubmatch(stdout)
	if summary == nil {
		return false
	}
	planned := 0
	for _, digits := range summary[1:] {
		count, _ := strconv.Atoi(digits)
		planned += count
	}
	return planned > 0 && len(changeEnds.FindAllString(stdout, -1)) == planned
}

func (s *jobSite) measure(t *testing.T) undisturbed {
	return undisturbed{took: timeChanges(t, s.startPod(t)), objects: s.objects(t)}
}

// timeChanges returns the time from the start of an apply's first change to the end of its last, once it has succeeded.
func timeChanges(t *testing.T, l *harness.Live) time.Duration {
	awaitOutput(t, l, changeBegins.MatchString)
	began := time.Now()
	awaitOutput(t, l, changesHaveEnded)
	took := time.Since(began)
	wantExitCode(t, l, 0)
	return took
}

// kill ends a pod at a moment after its first change. It returns false if the last change had ended by then.
func (s *jobSite) kill(t *testing.T, moment time.Duration) bool {
	l := s.startPod(t)
	var runner []harness.Process
	l.Await(t, "the runner has started", func() bool { runner = harness.ChildrenOf(l.Cmd.Process.Pid); return len(runner) > 0 })
	awaitOutput(t, l, changeBegins.MatchString)
	time.Sleep(moment)
	if !isComplete(l) {
		runner[0].Kill(t) // the kernel then ends the rest of the pod
	}
	<-l.Ended
	t.Logf("%s, killed after %s", s.Runtime.Name, moment.Round(time.Millisecond))
	return !changesHaveEnded(l.Stdout.String())
}

// retry returns the retry in which each run is the Job's next pod.
func (s *jobSite) retry(t *testing.T, l lookout) retry {
	return retry{person: person{s.site, l}, repeat: func() (harness.Outcome, bool) {
		o := s.startPod(t).Finish(t)
		return o, changeBegins.MatchString(o.Stdout)
	}}
}

// find also looks for an object whose generate_name has the resource's name and key.
func (s *jobSite) find(t *testing.T, resource string, candidates []string) string {
	name, key := nameAndKey(resource)
	for _, o := range s.list(t) {
		if o.GetGenerateName() == name+"-"+key+"-" {
			return o.GetNamespace() + "/" + o.GetName()
		}
	}
	return s.site.find(t, resource, candidates)
}

// list returns the objects of the root's own namespaces, and those with the label day that lie beside the state.
func (s *jobSite) list(t *testing.T) (all []unstructured.Unstructured) {
	client := dynamic.NewForConfigOrDie(s.kube.Server.Config())
	selectors := map[string]string{s.job.Namespace: "day"}
	for _, name := range s.namespaces {
		selectors[name] = "status!=superseded"
	}
	for name, selector := range selectors {
		for _, resource := range []string{"configmaps", "secrets", "serviceaccounts", "roles", "rolebindings", "statefulsets"} {
			list, err := namespace{client, name}.api(resource).List(t.Context(), metav1.ListOptions{LabelSelector: selector})
			must(t, err)
			for _, o := range list.Items {
				if !isRepeated(o, list.Items) {
					all = append(all, o)
				}
			}
		}
	}
	return all
}

// objects leaves out what differs from one apply to the next. An apply without changes shows that the values are right.
func (s *jobSite) objects(t *testing.T) (all []string) {
	for _, o := range s.list(t) {
		where := strings.TrimPrefix(o.GetNamespace(), s.job.Namespace)
		all = append(all, fmt.Sprint(where, " ", o.GetKind(), " ", o.GetGenerateName(), o.GetLabels()["status"], o.Object["spec"]))
	}
	slices.Sort(all)
	return all
}
