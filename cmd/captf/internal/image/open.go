package image

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// Options selects an image for [Open].
type Options struct {
	// Platform is OS/ARCH. It selects an image from an index, and it is an error if a single image
	// is for another platform. If it is empty, Open selects Linux on this machine's architecture
	// from an index, and accepts any single image.
	Platform string
	// Name selects one of several images in an archive or an OCI layout. It may be empty if there
	// is only one.
	Name string
	// Scratch is a directory for temporary files. The caller has to remove it.
	Scratch string
}

// open opens the image. For a registry it uses the credentials of docker login.
func open(ctx context.Context, ref string, o Options) (v1.Image, error) {
	platform, err := v1.ParsePlatform(cmp.Or(o.Platform, "linux/"+runtime.GOARCH))
	if err != nil {
		return nil, fmt.Errorf("platform %q: %w", o.Platform, err)
	}
	info, err := os.Stat(ref)
	switch {
	// a name that starts with / or . is a path, and no image reference
	case errors.Is(err, os.ErrNotExist) && !filepath.IsAbs(ref) && !strings.HasPrefix(ref, "."):
		return pull(ctx, ref, *platform)
	case err != nil:
		return nil, err
	case info.IsDir():
		return openLayout(ref, o.Name, *platform)
	}
	return openArchive(ref, o, *platform)
}

func pull(ctx context.Context, ref string, platform v1.Platform) (v1.Image, error) {
	parsed, err := name.ParseReference(ref)
	if err != nil {
		return nil, fmt.Errorf("%s is neither a file or folder here nor an image reference: %w", ref, err)
	}
	image, err := remote.Image(parsed, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithPlatform(platform))
	if err != nil {
		return nil, fmt.Errorf("%s is not a file or folder here, and cannot be read from its registry: %w", ref, err)
	}
	return image, nil
}

func openArchive(path string, o Options, platform v1.Platform) (v1.Image, error) {
	oci, err := isLayoutArchive(path)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if oci {
		dir := filepath.Join(o.Scratch, "layout")
		if err := unpackArchive(path, dir); err != nil {
			return nil, fmt.Errorf("unpack %s: %w", path, err)
		}
		return openLayout(dir, o.Name, platform)
	}
	var tag *name.Tag
	if o.Name != "" {
		parsed, err := name.NewTag(o.Name)
		if err != nil {
			return nil, err
		}
		tag = &parsed
	}
	image, err := tarball.ImageFromPath(path, tag)
	if err != nil {
		return nil, fmt.Errorf("read %s, as docker save writes it%s: %w", path, savedNames(path), err)
	}
	return image, nil
}

// savedNames lists the images in an archive if there are several, for the error that asks to name
// one.
func savedNames(path string) string {
	manifest, err := tarball.LoadManifest(func() (io.ReadCloser, error) { return os.Open(path) })
	if err != nil || len(manifest) < 2 {
		return "" // the caller's error explains it
	}
	var names []string
	for _, saved := range manifest {
		names = append(names, saved.RepoTags...)
	}
	return ", with the images " + strings.Join(names, ", ") + ", of which --name chooses one"
}

// eachEntry calls do for each entry of a tar file.
func eachEntry(path string, do func(*tar.Header, io.Reader) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	for r := tar.NewReader(file); ; {
		header, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = do(header, r)
		}
		if err != nil {
			return err
		}
	}
}

// isLayoutArchive reports whether an archive has only an OCI layout. Newer versions of docker save
// write both formats into one file, which is read in its own format.
func isLayoutArchive(path string) (oci bool, err error) {
	docker := false
	err = eachEntry(path, func(h *tar.Header, _ io.Reader) error {
		entry := filepath.Clean(h.Name)
		oci = oci || entry == "oci-layout"
		docker = docker || entry == "manifest.json"
		return nil
	})
	return oci && !docker, err
}

func unpackArchive(path, dir string) error {
	return eachEntry(path, func(h *tar.Header, r io.Reader) error {
		if h.Typeflag != tar.TypeReg {
			return nil
		}
		to := filepath.Join(dir, filepath.Clean("/"+h.Name))
		return writeFile(to, r, 0o600)
	})
}

func writeFile(path string, r io.Reader, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, r)
	return errors.Join(err, file.Close())
}

// nameKeys are the annotations that hold the name of an image in an OCI layout.
var nameKeys = []string{"io.containerd.image.name", "org.opencontainers.image.ref.name"}

func openLayout(dir, name string, platform v1.Platform) (v1.Image, error) {
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return nil, fmt.Errorf("%s is not an OCI layout: %w", dir, err)
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		return nil, err
	}
	var found []v1.Descriptor
	var names []string
	for _, d := range manifest.Manifests {
		names = append(names, cmp.Or(d.Annotations[nameKeys[0]], d.Annotations[nameKeys[1]], d.Digest.String()))
		if name == "" || d.Annotations[nameKeys[0]] == name || d.Annotations[nameKeys[1]] == name {
			found = append(found, d)
		}
	}
	switch {
	case len(found) == 0 && name != "":
		return nil, fmt.Errorf("%s has no image %s, only %s", dir, name, strings.Join(names, ", "))
	case len(found) != 1:
		return nil, fmt.Errorf("%s has %d images, name one of them: %s", dir, len(found), strings.Join(names, ", "))
	}
	if found[0].MediaType.IsIndex() {
		return ofPlatform(index, found[0].Digest, platform)
	}
	return index.Image(found[0].Digest)
}

func ofPlatform(index v1.ImageIndex, digest v1.Hash, platform v1.Platform) (v1.Image, error) {
	inner, err := index.ImageIndex(digest)
	if err != nil {
		return nil, err
	}
	manifest, err := inner.IndexManifest()
	if err != nil {
		return nil, err
	}
	for _, d := range manifest.Manifests {
		if d.Platform != nil && d.Platform.Satisfies(platform) {
			return inner.Image(d.Digest)
		}
	}
	return nil, fmt.Errorf("the image is not for %s", platform)
}
