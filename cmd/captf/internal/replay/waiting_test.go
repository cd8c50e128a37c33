package replay

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// busyJob has all that a waiting pod must go without.
const busyJob = `
metadata: {name: demo-apply, namespace: infra}
spec:
  selector: {matchLabels: {run: mine}, matchExpressions: [{key: tier, operator: Exists}]}
  template:
    metadata:
      labels: {team: a, run: mine, tier: x, job-name: demo-apply, controller-uid: u, batch.kubernetes.io/job-name: demo-apply}
      annotations: {note: kept, container.apparmor.security.beta.kubernetes.io/notify: runtime/default}
      finalizers: [example.test/wait]
    spec:
      serviceAccountName: account
      restartPolicy: OnFailure
      securityContext: {runAsUser: 7}
      initContainers:
        - {name: copy, image: runner, args: [copy, /bin/captf-runner], volumeMounts: [{name: bin, mountPath: /bin}]}
        - {name: clone, volumeMounts: [{name: src, mountPath: /src}]}
        - {name: first, command: [/captf-runner, run, --op=apply]}
        - {name: proxy, restartPolicy: Always, startupProbe: {}, volumeMounts: [{name: data, mountPath: /data}]}
      containers:
        - {name: notify}
        - name: main
          command: [/bin/captf-runner]
          args: [run, --op=destroy, --root=/src, --stack=$(JOB), --var, "password=$(WORD)", $(MORE), $(UNLOCK), --expect-plan=p3:0,
                 --provider-cache=/cache, --rescue-dir=/rescue]
          envFrom: [{secretRef: {name: cloud}}]
          env: [{name: JOB, valueFrom: {fieldRef: {fieldPath: "metadata.labels['job-name']"}}}]
          securityContext: {readOnlyRootFilesystem: true}
          livenessProbe: {}
          readinessProbe: {}
          lifecycle: {}
          ports: [{containerPort: 1, hostPort: 1}]
          volumeMounts:
            - {name: bin, mountPath: /bin}
            - {name: src, mountPath: /src}
            - {name: work, mountPath: /captf/work/}
            - {name: cache, mountPath: /cache}
            - {name: rescue, mountPath: /rescue}
            - {name: data, mountPath: /data}
            - {name: node, mountPath: /node}
      volumes:
        - {name: bin, emptyDir: {}}
        - {name: src, emptyDir: {}}
        - {name: work, persistentVolumeClaim: {claimName: work}}
        - {name: cache, persistentVolumeClaim: {claimName: cache}}
        - {name: rescue, persistentVolumeClaim: {claimName: rescue}}
        - {name: data, persistentVolumeClaim: {claimName: data}}
        - {name: node, hostPath: {path: /var}}`

var withCloud = namespace{secrets: map[string]map[string]string{
	"cloud": {"WORD": "hunter2", "MORE": "--target=hunter2.a", "UNLOCK": "--force-unlock=hunter2", "ROOT": "/src/hunter2"},
}}

func inPod(t *testing.T, api namespace, job *batchv1.Job, options Options) *Waiting {
	t.Helper()
	before := job.DeepCopy()
	w, err := InPod(t.Context(), api, job, options)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(before, job) {
		t.Error("the Job was changed")
	}
	return w
}

func manifestOf(t *testing.T, pod *corev1.Pod) string {
	t.Helper()
	text, err := yaml.Marshal(pod)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestWaitingPod(t *testing.T) {
	const want = `
apiVersion: v1
kind: Pod
metadata: {name: debug-demo-apply, namespace: infra, labels: {team: a}, annotations: {note: kept}}
spec:
  serviceAccountName: account
  restartPolicy: Never
  activeDeadlineSeconds: 7200
  securityContext: {runAsUser: 7}
  initContainers:
    - {name: copy, image: runner, args: [copy, /bin/captf-runner], volumeMounts: [{name: bin, mountPath: /bin}]}
    - {name: clone, volumeMounts: [{name: src, mountPath: /src}]}
    - {name: proxy, restartPolicy: Always, volumeMounts: [{name: data, mountPath: /data, readOnly: true}]}
  containers:
    - name: main
      command: [/bin/captf-runner]
      args: [wait, --root=/src, --stack=$(JOB), "--var=password=$(WORD)", $(MORE), --var=typed=$$(WORD), --destroy]
      envFrom: [{secretRef: {name: cloud}}]
      env: [{name: JOB, value: demo-apply}, {name: CAPTF_DEBUG_PRIVATE, value: /captf/debug/private.json}]
      securityContext: {readOnlyRootFilesystem: true}
      volumeMounts:
        - {name: bin, mountPath: /bin}
        - {name: src, mountPath: /src}
        - {name: data, mountPath: /data, readOnly: true}
        - {name: node, mountPath: /node, readOnly: true}
        - {name: captf-debug-work, mountPath: /captf/work}
        - {name: captf-debug, mountPath: /captf/debug}
  volumes:
    - {name: bin, emptyDir: {}}
    - {name: src, emptyDir: {}}
    - {name: data, persistentVolumeClaim: {claimName: data, readOnly: true}}
    - {name: node, hostPath: {path: /var}}
    - {name: captf-debug-work, emptyDir: {}}
    - {name: captf-debug, emptyDir: {}}`
	w := inPod(t, withCloud, jobOf(t, busyJob), Options{Keep: []string{"clone", "proxy"}, Flags: []string{"--var", "typed=$(WORD)"}})
	var wanted corev1.Pod
	err := yaml.UnmarshalStrict([]byte(want), &wanted)
	if got, want := manifestOf(t, w.Pod), manifestOf(t, &wanted); got != want || err != nil {
		t.Errorf("got:\n%s\nwant:\n%s\n%v", got, want, err)
	}
	said := strings.Join(w.Missing, "\n")
	for _, text := range []string{"--keep first", "--keep notify", "claim data, which may hold up"} {
		if !strings.Contains(said, text) || strings.Count(said, "\n") != 2 {
			t.Errorf("want three warnings, one with %q:\n%s", text, said)
		}
	}
	if w.Folder() != "/captf/work" {
		t.Errorf("the root is in %s", w.Folder())
	}
}

func TestWaitingPodIsRefused(t *testing.T) {
	for want, row := range map[string]struct {
		from, to string
		keep     []string
	}{
		"name that with --keep":                 {},
		`no container "clon"`:                   {keep: []string{"clon"}},
		"first would run an operation":          {keep: []string{"clone", "first"}},
		"notify would run an operation":         {from: "{name: notify}", to: "{name: notify, command: [/captf-runner, run], envFrom: [{}]}", keep: []string{"notify"}},
		"main would run an operation":           {keep: []string{"clone", "main"}},
		"which the pod must not write to":       {from: "--root=/src", to: "--root=/captf/work/src"},
		`volume node: secrets "gone" not found`: {from: "hostPath: {path: /var}", to: "secret: {secretName: gone}", keep: []string{"clone"}},
	} {
		_, err := InPod(t.Context(), withCloud, jobOf(t, strings.Replace(busyJob, row.from, row.to, 1)), Options{Keep: row.keep})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestWaitingPodShowsNoRootFromASecret(t *testing.T) {
	w := inPod(t, withCloud, jobOf(t, strings.Replace(busyJob, "--root=/src", "--root=$(ROOT)", 1)), Options{Keep: []string{"clone"}})
	if all := manifestOf(t, w.Pod) + w.Folder() + strings.Join(w.Missing, ""); strings.Contains(all, "hunter2") {
		t.Error(all)
	}
}

func TestNobodyTakesAWaitingPodForItsOwn(t *testing.T) {
	object := naming.Object{Kind: naming.Cluster, Namespace: "n", Name: "a", Cluster: "a"}
	launched, err := launch.NewJob(launch.Order{
		Name: "captf-c-a-restore-a1-abcdef", Object: object,
		Desired: launch.Desired{Op: naming.Restore}, Template: launch.Template{Image: "i", RunnerImage: "i"}, Chunks: []string{"pruned"},
	})
	if err != nil {
		t.Fatal(err)
	}
	root := map[string]string{"main.tf.json": `{"module": {"this": {"source": "/captf/module"}}}`}
	api := namespace{secrets: map[string]map[string]string{launched.Name + "-config": root, "captf-inputs-mp-eu.prod": root}}
	for _, job := range []*batchv1.Job{launched, jobOf(t, captfJob)} {
		w := inPod(t, api, job, Options{RunnerImage: "newer"})
		if len(w.Pod.Labels) > 0 || naming.OwnsPod(object, w.Pod.Name) {
			t.Errorf("pod %s has the labels %v", w.Pod.Name, slices.Sorted(maps.Keys(w.Pod.Labels)))
		}
		if text := manifestOf(t, w.Pod); strings.Contains(text, "pruned") || strings.Contains(text, "captf-run-job") {
			t.Errorf("it mounts a Secret that is gone: %s", text)
		}
		copier := w.Pod.Spec.InitContainers[len(w.Pod.Spec.InitContainers)-1]
		if copier.Image != "newer" || copier.Args[1] != w.Pod.Spec.Containers[0].Command[0] {
			t.Errorf("the runner is not the newer one: %s", w.Pod)
		}
		if isWarned := strings.Contains(strings.Join(w.Warnings, ""), "NetworkPolicy"); isWarned != (job != launched) {
			t.Errorf("the warnings for %s are %q", job.Name, w.Warnings)
		}
	}
}

func TestWaitingPodIsKeptOutOfServices(t *testing.T) {
	selecting := func(selector map[string]string, unready bool) []corev1.Service {
		return []corev1.Service{{Spec: corev1.ServiceSpec{Selector: selector, PublishNotReadyAddresses: unready}}}
	}
	for name, row := range map[string]struct {
		services          []corev1.Service
		denied, noLabels  bool
		isGated, isWarned bool
	}{
		"selected":                  {services: selecting(map[string]string{"team": "a"}, false), isGated: true},
		"selected although unready": {services: selecting(map[string]string{"team": "a"}, true), isGated: true, isWarned: true},
		"by a label that it lacks":  {services: selecting(map[string]string{"team": "a", "run": "mine"}, true)},
		"without a selector":        {services: selecting(nil, true)},
		"unlisted":                  {denied: true, isGated: true, isWarned: true},
		"unlisted, without labels":  {denied: true, noLabels: true},
	} {
		api, job := withCloud, jobOf(t, busyJob)
		api.services = servicesOf{all: row.services, denied: row.denied}
		if row.noLabels {
			delete(job.Spec.Template.Labels, "team")
		}
		w := inPod(t, api, job, Options{Keep: []string{"clone"}})
		if (len(w.Pod.Spec.ReadinessGates) > 0) != row.isGated || (len(w.Warnings) > 0) != row.isWarned {
			t.Errorf("%s: the gates are %v, and the warnings %q", name, w.Pod.Spec.ReadinessGates, w.Warnings)
		}
	}
}
