package request

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// A generated root, which only calls the module, declares each variable that the variable files
// set, in either format.
func TestCallingRoot(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	o := Options{outputs: []string{"url"}, variables: []variable{{arg: write("a.tfvars", "size = 3\n"), isFile: true}, {arg: write("b.json", `{"name":"x"}`), isFile: true}}}
	in, err := Env{}.inputs(&o)
	if err != nil {
		t.Fatal(err)
	}
	template, files, err := in.job()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"var-name.tfvars.json", "var-size.tfvars"}, template.VarFiles); diff != "" {
		t.Errorf("variable files (-want +got)\n%s", diff)
	}
	var got, want any
	if err := json.Unmarshal(files["main.tf.json"], &got); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(`{
		"terraform": {"backend": {"kubernetes": {}}},
		"variable": {"size": {}, "name": {}},
		"module": {"this": {"source": "/captf/module", "size": "${var.size}", "name": "${var.name}"}},
		"output": {"url": {"value": "${module.this.url}"}}
	}`), &want); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("root (-want +got)\n%s", diff)
	}
}

func TestImageName(t *testing.T) {
	digest := "@sha256:" + strings.Repeat("0a", 32)
	for _, good := range []string{"a", "a:1", "a/b_c/d--e:V1", "localhost/a:dev", "Registry.example:5000/a/b" + digest, "[::1]:5000/a", "a:1" + digest, "docker.io/a"} {
		if !imageName.MatchString(good) {
			t.Errorf("%s is refused", good)
		}
	}
	for _, bad := range []string{"", "UPPER:x", "a/UPPER", "a//b", "a:", "a:1:2", "a@sha256:12", "-a", "a b", "https://a/b", "a/b/", "a@b"} {
		if imageName.MatchString(bad) {
			t.Errorf("%s is taken", bad)
		}
	}
}

// Hitting the limit of open files is not a usage error.
func TestUnread(t *testing.T) {
	for err, want := range map[error]bool{&os.PathError{Op: "open", Path: "x", Err: syscall.EMFILE}: false, os.ErrNotExist: true} {
		var exit cmdline.Exit
		if got := errors.As(unread("-f", err), &exit); got != want {
			t.Errorf("%v: a usage error is %v, want %v", err, got, want)
		}
	}
}
