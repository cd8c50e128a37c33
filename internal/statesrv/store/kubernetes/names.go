package kubernetes

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// The annotations, labels and type of a Secret.
const (
	keyAnnotation   = "statesrv.captf.io/key"
	writeAnnotation = "statesrv.captf.io/write" // the ID of the write that stored the value
	// for a value in several Secrets: the write's ID, a dot, and their number
	partsAnnotation = "statesrv.captf.io/parts"
	sizeAnnotation  = "statesrv.captf.io/size" // size of the uncompressed value in bytes
	ownerLabel      = "app.kubernetes.io/managed-by"
	owner           = "statesrv"
	partLabel       = "statesrv.captf.io/part-of" // on a part: the record it belongs to
	writeLabel      = "statesrv.captf.io/write"   // on a part: the ID of the write that created it
	secretType      = "statesrv.captf.io/record"
)

// dirLabel is the label for the directory at a depth; 0 is the top.
func dirLabel(depth int) string { return fmt.Sprintf("statesrv.captf.io/dir%d", depth) }

// digest identifies a text within this store's prefix. It has 160 bits, because clients choose the
// names of states and must not be able to cause collisions.
func (s *Store) digest(what, text string) string {
	sum := sha256.Sum256([]byte(what + "\n" + s.prefix + "\n" + text))
	return hex.EncodeToString(sum[:20])
}

// nameOf returns the name of a key's Secret. It has a readable form of the key, and a digest that makes it unique.
func (s *Store) nameOf(key string) string {
	const most = 120
	readable := strings.Map(func(r rune) rune {
		switch {
		case 'a' <= r && r <= 'z', '0' <= r && r <= '9':
			return r
		case 'A' <= r && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '-'
	}, key)
	readable = strings.Trim(readable[max(0, len(readable)-most):], "-")
	return strings.TrimSuffix("statesrv-"+readable, "-") + "-" + s.digest("key", key)
}

// labels returns the labels of a record, by which List selects.
func (s *Store) labels(key string) map[string]string {
	labels := map[string]string{ownerLabel: owner}
	segments := strings.Split(key, "/")
	for depth := range segments {
		labels[dirLabel(depth)] = s.digest("dir", strings.Join(segments[:depth], "/"))
	}
	return labels
}

// inside returns the selector for everything below a directory.
func (s *Store) inside(dir string) string {
	depth := 0
	if dir != "" {
		depth = strings.Count(dir, "/") + 1
	}
	return dirLabel(depth) + "=" + s.digest("dir", dir)
}

// partsOf returns the selector for the parts of a record.
func (s *Store) partsOf(key string) string { return partLabel + "=" + s.digest("key", key) }
