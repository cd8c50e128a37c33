package launch

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/naming"
)

const placement = `---
metadata:
  labels: {queue: infra}
spec:
  template:
    metadata:
      labels: {team: infra}
    spec:
      nodeSelector: {pool: infra}
      tolerations: [{key: dedicated, operator: Exists}]
      initContainers:
        - {name: proxy, image: proxy, restartPolicy: Always}
        - {name: fetch, image: fetch, restartPolicy: Never, restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [75]}}]}
      containers:
        - name: runner
          env: [{name: A, value: b}]
          resources: {limits: {ephemeral-storage: 8Gi}}
          volumeMounts: [{name: ca, mountPath: /ca}]
      volumes:
        - {name: ca, configMap: {name: ca}}
        - {name: work, emptyDir: {sizeLimit: 6Gi}}
`

func TestPatch(t *testing.T) {
	job, err := NewJob(order(t, naming.Apply, func(o *Order) { o.Template.Patch, o.Template.ProviderCache = []byte(placement), "providers" }))
	if err != nil {
		t.Fatal(err)
	}
	pod := job.Spec.Template.Spec
	volume := func(name string) corev1.Volume {
		return pod.Volumes[slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == name })]
	}
	for what, ok := range map[string]bool{
		"labels":    job.Labels["queue"] == "infra" && job.Spec.Template.Labels["team"] == "infra",
		"placement": pod.NodeSelector["pool"] == "infra" && len(pod.Tolerations) == 1,
		"limits":    pod.Containers[0].Resources.Limits.StorageEphemeral().String() == "8Gi" && volume("work").EmptyDir.SizeLimit.String() == "6Gi",
		"volumes":   volume("ca").ConfigMap != nil && volume("provider-cache").PersistentVolumeClaim.ClaimName == "providers",
		"the cache": slices.Contains(pod.Containers[0].Args, "--provider-cache=/captf/cache"),
	} {
		if !ok {
			t.Errorf("%s: not in %+v", what, job)
		}
	}
}

func TestPatchRefused(t *testing.T) {
	pod := func(spec string) string { return "spec: {template: {spec: {" + spec + "}}}" }
	runner := func(spec string) string { return pod("containers: [{name: runner, " + spec + "}]") }
	for patch, says := range map[string]string{
		"":                                                 "want one",
		"- op: add":                                        "want one",
		"spec: {}\n---\nspec: {}":                          "want one",
		"spec: {}\nspec: {}":                               "already set",
		"spec: [":                                          "line 1",
		"tolerations: []":                                  `unknown field "tolerations"`,
		pod("nodeselector: {a: b}"):                        `unknown field "spec.template.spec.nodeselector"`,
		pod("tolerations: [{kee: a}]"):                     `tolerations[0].kee`,
		pod("nodeSelector: {a: true}"):                     "nodeSelector",
		pod("nodeSelector: {a: b c}"):                      "bad label",
		pod("restartPolicy: OnFailure"):                    "restartPolicy",
		pod("containers: [{name: runer}]"):                 `added container "runer"`,
		pod("containers: [{image: a}]"):                    "name",
		pod("initContainers: [{name: cp}]"):                "without an image",
		pod("volumes: [null]"):                             "empty",
		pod("initContainers: null"):                        "container copy",
		pod("volumes: [{name: key, nfs: {}}]"):             "changed volume key",
		runner("command: [sh]"):                            "command or arguments",
		runner("image: other"):                             "container runner",
		runner("env: [{name: POD_NAME, value: a}]"):        "container runner",
		runner("volumeMounts: [{name: a, mountPath: /a}]"): `mounts volume "a"`,
		runner("volumeMounts: [{name: bin, mountPath: /captf/config}]"):                                                           "container runner",
		pod("initContainers: [{name: a, image: a, restartPolicy: Always, restartPolicyRules: [{action: RestartAllContainers}]}]"): `"a" the action RestartAllContainers`,
		"spec: {backoffLimit: 3}":                            "the Job's spec",
		"metadata: {labels: {captf.io/op: plan}}":            "labels of the Job",
		"spec: {template: {metadata: {labels: null}}}":       "labels of the pod",
		`metadata: {annotations: {captf.io/booked: "true"}}`: "are the launcher's",
	} {
		err := Template{Image: "a", RunnerImage: "a", Patch: append([]byte{}, patch...)}.Validate()
		if err == nil || !strings.Contains(err.Error(), "the patch") || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got error %v, want one with %q", patch, err, says)
		}
	}
}

// A damaged patch that passes the early check fits the Job of every operation.
func TestPatchProperty(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		at := random.IntN(len(placement))
		patch := []byte(placement[:at] + placement[min(len(placement), at+1+random.IntN(20)):])
		o := order(t, []naming.Op{naming.Plan, naming.Drift, naming.Destroy}[random.IntN(3)], func(o *Order) { o.Template.Patch = patch })
		if o.Template.Validate() != nil {
			continue
		}
		if _, err := NewJob(o); err != nil {
			t.Errorf("%v\n%s", err, patch)
		}
	}
}
