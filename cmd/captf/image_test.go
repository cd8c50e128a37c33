package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"github.com/captf/captf-runner/internal/cli/cmdline"
)

// TestImageCheck checks an empty image. Package image tests the findings in others.
func TestImageCheck(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "layout")
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		t.Fatal(err)
	}
	image, err := mutate.ConfigFile(empty.Image, must(empty.Image.ConfigFile()))
	if err != nil {
		t.Fatal(err)
	}
	if err := path.AppendImage(image); err != nil {
		t.Fatal(err)
	}
	p := program{}
	e := p.run(t, "image", "check", dir)
	if e.code != cmdline.ExitFailed || !strings.Contains(e.out, "/captf/runtime is missing") || !strings.Contains(e.err, "Jobs would fail with this image") {
		t.Errorf("an empty image: exit %d\n%s%s", e.code, e.out, e.err)
	}
	if e := p.run(t, "image", "check", dir, "-o", "json"); e.code != cmdline.ExitFailed || !strings.Contains(e.out, `"level": "error"`) {
		t.Errorf("as JSON: exit %d\n%s%s", e.code, e.out, e.err)
	}
	if e := p.run(t, "image", "check", t.TempDir()); e.code != cmdline.ExitFailed || !strings.Contains(e.err, "is not an OCI layout") {
		t.Errorf("a folder: exit %d\n%s", e.code, e.err)
	}
	if e := p.run(t, "image", "check"); e.code != cmdline.ExitUsage {
		t.Errorf("no image: exit %d\n%s", e.code, e.err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
