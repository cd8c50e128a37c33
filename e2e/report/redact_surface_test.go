//go:build integration

package report

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// aboutConfigMap creates an object to send events about, and returns the value of --event-object for it.
func aboutConfigMap(t *testing.T, k *harness.Kubernetes) string {
	t.Helper()
	object := &corev1.ConfigMap{Name: "the-object"}
	object, err := k.Server.Clientset().CoreV1().ConfigMaps(k.Object.Namespace).Create(t.Context(), object, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("v1/ConfigMap/%s/%s/%s", object.Namespace, object.Name, object.UID)
}

// surfaces returns everything that a run has made visible, by the place where it is.
func surfaces(t *testing.T, f *harness.Fixture, k *harness.Kubernetes, o harness.Outcome, calls *harness.Recorder) map[string]string {
	t.Helper()
	all := map[string]string{"stdout": o.Stdout, "stderr": o.Stderr, "result": o.Raw, "events": "", "arguments": ""}
	client := k.Server.Clientset().CoreV1()
	events, err := client.Events(k.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range events.Items {
		all["events"] += e.Reason + " " + e.Message + "\n"
	}
	maps, err := client.ConfigMaps(k.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range maps.Items {
		all["ConfigMap "+m.Name] = fmt.Sprint(m.Data, m.Annotations, m.Labels)
	}
	for _, c := range calls.Calls(t) {
		all["arguments"] += strings.Join(c.Args, " ") + "\n"
	}
	if all["events"] == "" || all["arguments"] == "" {
		t.Error("there are no events, or no commands")
	}
	addFiles(t, f, all)
	return all
}

// addFiles adds the files of the run, except the test's own and those of the runtime: the root,
// which is a copy of the configuration, and the data directory.
func addFiles(t *testing.T, f *harness.Fixture, all map[string]string) {
	t.Helper()
	work := filepath.Join(f.Dir, "work")
	notOurs := map[string]bool{f.Config: true, f.Files: true, filepath.Join(work, "root"): true, filepath.Join(work, ".terraform"): true}
	err := filepath.WalkDir(f.Dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case notOurs[path]:
			return filepath.SkipDir
		case !entry.Type().IsRegular():
			return nil
		}
		data, err := os.ReadFile(path)
		all["file "+path] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
