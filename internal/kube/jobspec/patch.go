package jobspec

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	strictjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"
)

// Patch applies a strategic merge patch in YAML or JSON, which may be nil. It returns an error if the
// Job would not work afterwards.
func Patch(job *batchv1.Job, patch []byte) error {
	if patch == nil {
		return nil
	}
	after, err := patched(job, patch)
	if err != nil {
		return fmt.Errorf("the patch does not fit a Job: %w", err)
	}
	err = cmp.Or(checkFixed(job, after), checkMarks(job, after), checkPod(&job.Spec.Template.Spec, &after.Spec.Template.Spec))
	if err != nil {
		return fmt.Errorf("the patch %w", err)
	}
	*job = *after
	return nil
}

// Adjust lets a hook, which may be nil, change the Job. It returns an error if the hook has changed
// something that the launcher relies on.
func Adjust(job *batchv1.Job, hook func(*batchv1.Job)) error {
	if hook == nil {
		return nil
	}
	before := job.DeepCopy()
	hook(job)
	if err := checkFixed(before, job); err != nil {
		return fmt.Errorf("Adjust %w", err)
	}
	return nil
}

// patched returns a copy of job with the patch in text applied. It returns an error for a field that a Job does not
// have, which the API server would silently drop.
func patched(job *batchv1.Job, text []byte) (*batchv1.Job, error) {
	patch, err := ParsePatch(text)
	if err != nil {
		return nil, err
	}
	document, err := json.Marshal(job)
	if err != nil {
		return nil, err
	}
	document, err = merge(document, patch)
	if err != nil {
		return nil, err
	}
	var after batchv1.Job
	unknown, err := strictjson.UnmarshalStrict(document, &after)
	return &after, errors.Join(append(unknown, err)...)
}

// merge applies a strategic merge patch to the JSON of a Job. It turns a panic of package strategicpatch into an error.
// That package panics, for example, if the name of a list's item is a map.
func merge(job, patch []byte) (merged []byte, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("a list has an item that is empty, or whose name is no text")
		}
	}()
	return strategicpatch.StrategicMergePatch(job, patch, batchv1.Job{})
}

// ParsePatch returns the only document in a YAML text, as JSON.
func ParsePatch(text []byte) ([]byte, error) {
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
