package launch

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/apimachinery/pkg/util/validation/field"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	strictjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/runner/naming"
)

// patch applies the template's Patch, and returns an error if the Job would not work afterwards.
func (t Template) patch(job *batchv1.Job) error {
	if t.Patch == nil {
		return nil
	}
	after, err := patched(job, t.Patch)
	if err != nil {
		return fmt.Errorf("job template: the patch does not fit a Job: %w", err)
	}
	if err := cmp.Or(checkFixed(job, after), checkMarks(job, after), checkPod(&job.Spec.Template.Spec, &after.Spec.Template.Spec)); err != nil {
		return fmt.Errorf("job template: the patch %w", err)
	}
	*job = *after
	return nil
}

// tryPatch finds a bad patch before anything is written for a Job. Its example has every part that a
// Job can have.
func (t Template) tryPatch() error {
	if t.Patch == nil {
		return nil
	}
	job, err := Order{
		Object: naming.Object{Kind: naming.Cluster, Namespace: "example", Name: "example", Cluster: "example"}, Name: "example", Template: t,
		Desired: Desired{Op: naming.Apply, Approval: Approval{ExpectPlan: "example"}},
	}.build()
	if err != nil {
		return err
	}
	return t.patch(job)
}

// patched refuses a field that a Job does not have, which the API server would drop.
func patched(job *batchv1.Job, text []byte) (*batchv1.Job, error) {
	patch, err := parsePatch(text)
	if err != nil {
		return nil, err
	}
	document, err := json.Marshal(job)
	if err != nil {
		return nil, err
	}
	if document, err = merge(document, patch); err != nil {
		return nil, err
	}
	var after batchv1.Job
	unknown, err := strictjson.UnmarshalStrict(document, &after)
	return &after, errors.Join(append(unknown, err)...)
}

// merge turns the panics of strategicpatch into errors. An item of a list whose name is a map causes one.
func merge(job, patch []byte) (merged []byte, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("a list has an item that is empty, or whose name is no text")
		}
	}()
	return strategicpatch.StrategicMergePatch(job, patch, batchv1.Job{})
}

// parsePatch returns the only document in a YAML text, as JSON.
func parsePatch(text []byte) ([]byte, error) {
	var patches [][]byte
	for documents := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text))); ; {
		document, err := documents.Read()
		if err == io.EOF {
			break
		}
		if err == nil {
			document, err = yaml.YAMLToJSONStrict(document)
		}
		if err != nil {
			return nil, err
		}
		if string(document) != "null" {
			patches = append(patches, document)
		}
	}
	if len(patches) != 1 || patches[0][0] != '{' {
		return nil, errors.New("want one YAML or JSON object, with metadata or spec")
	}
	return patches[0], nil
}

// checkMarks refuses new labels and annotations that a pass would take for its own, and labels that are invalid.
func checkMarks(was, is *batchv1.Job) error {
	for _, m := range marks(was, is) {
		for _, key := range slices.Sorted(maps.Keys(m.is)) {
			if _, old := m.was[key]; !old && strings.HasPrefix(key, markPrefix) {
				return fmt.Errorf("added %s to the %s: names that start with %s are the launcher's", key, m.name, markPrefix)
			}
		}
	}
	invalid := slices.Concat(
		metav1validation.ValidateLabels(is.Labels, field.NewPath("metadata.labels")),
		metav1validation.ValidateLabels(is.Spec.Template.Labels, field.NewPath("spec.template.metadata.labels")),
		metav1validation.ValidateLabels(is.Spec.Template.Spec.NodeSelector, field.NewPath("spec.template.spec.nodeSelector")))
	if len(invalid) > 0 {
		return fmt.Errorf("has a bad label: %w", invalid.ToAggregate())
	}
	return nil
}

// checkPod is stricter than [checkFixed], because a slip in a file is more likely than one in a hook: a
// misspelt name adds a container. Only the work volume may be replaced, or get a limit.
func checkPod(was, is *corev1.PodSpec) error {
	if is.ServiceAccountName != was.ServiceAccountName {
		return errors.New("changed the ServiceAccount: name it with --service-account or Template.ServiceAccount")
	}
	for _, volume := range was.Volumes {
		same := func(v corev1.Volume) bool {
			return v.Name == volume.Name && (v.Name == workVolume || equality.Semantic.DeepEqual(v, volume))
		}
		if !slices.ContainsFunc(is.Volumes, same) {
			return fmt.Errorf("changed volume %s: leave it as it is", volume.Name)
		}
	}
	for _, c := range is.Containers {
		if c.Name != RunnerContainer {
			return fmt.Errorf("added container %q beside %q, and the Job would wait for it: a sidecar goes into initContainers, with restartPolicy Always", c.Name, RunnerContainer)
		}
	}
	all := slices.Concat(is.InitContainers, is.Containers)
	for _, c := range all {
		if c.Image == "" {
			return fmt.Errorf("left container %q without an image: the launcher's own are %q and %q", c.Name, was.InitContainers[0].Name, RunnerContainer)
		}
		for _, mount := range c.VolumeMounts {
			if !slices.ContainsFunc(is.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name }) {
				return fmt.Errorf("mounts volume %q, which the pod does not have", mount.Name)
			}
		}
	}
	for _, c := range slices.Concat(was.InitContainers, was.Containers) {
		if !slices.ContainsFunc(all, func(now corev1.Container) bool { return extends(now, c) }) {
			return fmt.Errorf("changed the image, command, restartPolicy, variables or mounts of container %s: it may only add variables and mounts", c.Name)
		}
	}
	return nil
}

// extends reports whether a container still runs as it did.
func extends(is, was corev1.Container) bool {
	return is.Name == was.Name && is.Image == was.Image && is.RestartPolicy == nil && slices.Equal(is.Command, was.Command) && slices.Equal(is.Args, was.Args) &&
		hasAll(is.Env, was.Env) && hasAll(is.EnvFrom, was.EnvFrom) && hasAll(is.VolumeMounts, was.VolumeMounts)
}

func hasAll[T any](list, wanted []T) bool {
	for _, w := range wanted {
		if !slices.ContainsFunc(list, func(v T) bool { return equality.Semantic.DeepEqual(v, w) }) {
			return false
		}
	}
	return true
}
