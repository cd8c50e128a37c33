package rootstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// A root that does not fit into one Secret is spread over several, file by file. They are named by
// naming.Part, and the first says in naming.AnnotationParts how many there are.
const (
	maxSecret = 1 << 20 // bytes of data
	maxParts  = 16
)

// Parts has the files of a root, grouped by the Secret that holds them.
type Parts []map[string][]byte

// Split spreads files over as many Secrets as they need, and at least one.
func Split(files map[string][]byte) (Parts, error) {
	parts := Parts{{}}
	room := maxSecret
	for _, name := range slices.Sorted(maps.Keys(files)) {
		size := len(files[name])
		if size > maxSecret {
			return nil, fmt.Errorf("the file %s of the rendered root has %d bytes, but a Secret holds only %d: move large files into the module image", name, size, maxSecret)
		}
		if size > room {
			parts = append(parts, map[string][]byte{})
			room = maxSecret
		}
		parts[len(parts)-1][name] = files[name]
		room = room - size
	}
	if len(parts) > maxParts {
		return nil, fmt.Errorf("the rendered root needs %d Secrets, but may have only %d: move large files into the module image", len(parts), maxParts)
	}
	return parts, nil
}

// secrets returns a Secret for each part. The argument is the metadata of the first Secret. The other Secrets get the
// same metadata, with another name.
func (p Parts) secrets(first metav1.ObjectMeta) (parts []*corev1.Secret) {
	if len(p) > 1 {
		first.Annotations[naming.AnnotationParts] = strconv.Itoa(len(p))
	}
	for i := range p {
		part := &corev1.Secret{ObjectMeta: *first.DeepCopy(), Data: p[i]}
		part.Name = naming.Part(first.Name, i)
		parts = append(parts, part)
	}
	return parts
}

// joinParts returns the files of a Secret and its further parts.
func (s Store) joinParts(ctx context.Context, first *corev1.Secret) (map[string][]byte, error) {
	files := map[string][]byte{}
	maps.Copy(files, first.Data)
	count, _ := strconv.Atoi(first.Annotations[naming.AnnotationParts])
	for i := 1; i < count; i++ {
		part, err := s.Secrets.Get(ctx, naming.Part(first.Name, i), metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		if part.Annotations[annotationOrigin] != first.Annotations[annotationOrigin] {
			return nil, fmt.Errorf("%s is part of another root: apply again, or delete %s to do without", part.Name, first.Name)
		}
		maps.Copy(files, part.Data)
	}
	return files, nil
}
