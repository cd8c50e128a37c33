package main

import (
	"errors"
	"fmt"
	"os"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/match"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// nameKey is the annotation that containerd reads an image's name from; refKey is the one from the
// OCI specification.
const (
	nameKey = "io.containerd.image.name"
	refKey  = "org.opencontainers.image.ref.name"
)

// store is an OCI layout with images by name.
type store struct{ layout layout.Path }

func openStore(dir string) (*store, error) {
	path, err := layout.FromPath(dir)
	if errors.Is(err, os.ErrNotExist) {
		path, err = layout.Write(dir, empty.Index)
	}
	if err != nil {
		return nil, fmt.Errorf("open the OCI layout %s: %w", dir, err)
	}
	return &store{layout: path}, nil
}

// get returns the image with this name for a platform.
func (s *store) get(ref string, platform v1.Platform) (v1.Image, error) {
	index, err := s.layout.ImageIndex()
	if err != nil {
		return nil, err
	}
	wanted := match.Annotation(nameKey, ref)
	forSeveral, err := partial.FindIndexes(index, wanted)
	if err != nil {
		return nil, err
	}
	if len(forSeveral) > 0 {
		index, wanted = forSeveral[0], match.Platforms(platform)
	}
	images, err := partial.FindImages(index, wanted)
	if len(images) == 0 {
		return nil, errors.Join(err, fmt.Errorf("no image %s for %s in the layout: build it first", ref, platform))
	}
	return images[0], nil
}

// put stores an image under a name, and replaces any previous one.
func (s *store) put(ref string, platforms []v1.Platform, images []v1.Image) error {
	named := layout.WithAnnotations(map[string]string{nameKey: ref, refKey: ref})
	same := match.Annotation(nameKey, ref)
	if len(images) == 1 {
		return s.layout.ReplaceImage(images[0], same, named)
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for i, image := range images {
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Platform: &platforms[i],
		})
	}
	return s.layout.ReplaceIndex(index, same, named)
}
