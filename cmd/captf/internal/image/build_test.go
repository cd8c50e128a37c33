package image

import (
	"archive/tar"
	"bytes"
	"cmp"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/compression"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/captf/captf-runner/internal/test/tools"
)

// content describes the image for a test.
type content struct {
	files  map[string]entry
	user   string
	labels map[string]string
	arch   string
}

// entry is a file, or a directory if its name ends in a slash.
type entry struct {
	mode int64
	text string // the contents of a file
	link string
	uid  int
	hard string // for a hard link, the name of an earlier file in the archive
}

const module = `terraform {
  required_providers {
    probe = {
      source  = "example.test/captf/probe"
      version = "~> 0.1"
    }
  }
}
resource "probe_file" "a" { path = "/tmp/a" }
resource "terraform_data" "b" {}
`

// complete returns a valid image. Its runtime only prints a version, because the real ones have 100
// MB.
func complete() content {
	return withRuntime(OpenTofu, "#!/bin/sh\necho OpenTofu v1.12.6\n")
}

// real returns an image with a real runtime.
func real(t *testing.T, of tools.Runtime) content {
	t.Helper()
	binary, err := os.ReadFile(tools.Bin(t, of.Name))
	if err != nil {
		t.Fatal(err)
	}
	c := withRuntime(map[string]string{"tofu": OpenTofu, "terraform": Terraform}[of.Name], string(binary))
	if loader := loaderOf(bytes.NewReader(binary)); loader != "" {
		c.files[loader[1:]] = entry{mode: 0o755}
	}
	return c
}

func withRuntime(kind, binary string) content {
	return content{
		files: map[string]entry{
			"captf/runtime":         {mode: 0o755, text: binary},
			"captf/module/":         {mode: 0o755},
			"captf/module/main.tf":  {mode: 0o644, text: module},
			"captf/work/":           {mode: 0o755, uid: 65532},
			mirrored("0.1.0") + "x": {mode: 0o755, text: "binary"},
		},
		user: "65532:65532", labels: map[string]string{LabelContract: Contract, LabelRuntime: kind}, arch: runtime.GOARCH,
	}
}

// mirrored returns the start of the path of a provider's executable.
func mirrored(version string) string {
	return "captf/providers/example.test/captf/probe/" + version + "/linux_" + runtime.GOARCH + "/terraform-provider-probe_v" + version
}

func (c content) build(t *testing.T) v1.Image {
	t.Helper()
	var buffer bytes.Buffer
	w := tar.NewWriter(&buffer)
	order := func(a, b string) int {
		return cmp.Or(cmp.Compare(len(c.files[a].hard), len(c.files[b].hard)), cmp.Compare(a, b))
	}
	for _, name := range slices.SortedFunc(maps.Keys(c.files), order) {
		e := c.files[name]
		header := &tar.Header{Name: name, Mode: e.mode, Size: int64(len(e.text)), Typeflag: tar.TypeReg, Linkname: e.link, Uid: e.uid}
		switch {
		case strings.HasSuffix(name, "/"):
			header.Typeflag = tar.TypeDir
		case e.link != "":
			header.Typeflag = tar.TypeSymlink
		case e.hard != "":
			header.Typeflag, header.Linkname = tar.TypeLink, e.hard
		}
		if err := w.WriteHeader(header); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, e.text); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(buffer.Bytes())), nil },
		tarball.WithCompression(compression.None))
	if err != nil {
		t.Fatal(err)
	}
	image, err := mutate.AppendLayers(empty.Image, layer)
	if err != nil {
		t.Fatal(err)
	}
	file, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	file = file.DeepCopy()
	file.OS, file.Architecture, file.Config.User, file.Config.Labels = "linux", c.arch, c.user, c.labels
	if image, err = mutate.ConfigFile(image, file); err != nil {
		t.Fatal(err)
	}
	return image
}

func options(t *testing.T) Options {
	return Options{Scratch: t.TempDir()}
}

// looked opens an image that was never written anywhere.
func looked(t *testing.T, c content) *Image {
	t.Helper()
	i, err := look(c.build(t), filepath.Join(t.TempDir(), "root"))
	if err != nil {
		t.Fatal(err)
	}
	return i
}
