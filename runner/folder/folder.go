// Package folder turns a root module on disk into files for package launch, so that a Job runs it as
// the bare runtime would run it there. Start with [Pack].
package folder

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/root"
)

// MaxSize is the most bytes that a folder may have when it is compressed.
const MaxSize = 10 << 20

const (
	// partSize leaves room for variables in the Secret of a part, which holds 1 MiB.
	partSize = 900 << 10
	archive  = "root" + runflag.ArchiveExt
)

// ErrTooLarge is matched by the error for a folder that exceeds [MaxSize].
var ErrTooLarge = fmt.Errorf("it has more than %d MiB when compressed", MaxSize>>20)

// Upload is a folder that is ready for a Job.
type Upload struct {
	// Files are those for launch.Spec. Equal folders give equal bytes.
	Files map[string][]byte
	// Root is the value for launch.Template. It is empty if Files are the folder's own.
	Root string
	// Paths has the regular files of this machine that it was made from.
	Paths []string
	// Above has what lies outside the folder and was taken along, relative to the folder.
	Above []string
	// Omitted has the directories around the folder that its configuration names as a whole. Only
	// the parts of them in Above were taken along.
	Omitted []string
}

// Pack reads the root module in dir with all that is below it, and what it needs from above: local
// modules, the targets of symbolic links, and the paths with ../ in its strings. It leaves out .git,
// .terraform, .captf, states, and what a .terraformignore names.
func Pack(dir string) (Upload, error) {
	found, err := gather(dir)
	if err != nil {
		return Upload{}, err
	}
	if found.plain() {
		files, err := found.contents()
		return Upload{Files: files, Paths: found.files(), Omitted: found.relative(found.omitted)}, err
	}
	top := found.top()
	var compressed limited
	if err := found.write(&compressed, top); errors.Is(err, ErrTooLarge) {
		return Upload{}, fmt.Errorf("%w; the largest files are %s: name what the root does not need in a %s, or put the root into an image",
			ErrTooLarge, found.largest(5), ignoreFile)
	} else if err != nil {
		return Upload{}, err
	}
	u := Upload{
		Files: map[string][]byte{}, Root: runflag.InArchive(archive, within(top, found.root)),
		Paths: found.files(), Above: found.relative(found.above), Omitted: found.relative(found.omitted),
	}
	for part := range slices.Chunk(compressed.Bytes(), partSize) {
		u.Files[naming.Part(archive, len(u.Files))] = part
	}
	return u, nil
}

// inert has the dot files of common tools, which alone do not call for an archive.
var inert = []string{".DS_Store", ".editorconfig", ".gitattributes", ".gitignore", ".opentofu-version", ".terraform-version", ".tflint.hcl", ignoreFile}

// plain reports whether the files can be those of a Secret. Such a Job also works with a runner that
// is older than --root.
func (t *tree) plain() bool {
	size := int64(0)
	for path, e := range t.entries {
		name := filepath.Base(path)
		switch {
		case path == t.root || slices.Contains(inert, within(t.root, path)):
		case filepath.Dir(path) != t.root, !e.Mode().IsRegular(), e.Mode()&0o100 != 0, root.IsHidden(name), len(validation.IsConfigMapKey(name)) > 0:
			return false
		default:
			size += e.Size()
		}
	}
	return size <= partSize
}

func (t *tree) contents() (map[string][]byte, error) {
	files := map[string][]byte{}
	for path := range t.entries {
		if path == t.root || slices.Contains(inert, within(t.root, path)) {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		files[filepath.Base(path)] = content
	}
	return files, nil
}

// write writes the archive. It has neither times nor owners.
func (t *tree) write(w io.Writer, top string) error {
	compressed := gzip.NewWriter(w)
	out := tar.NewWriter(compressed)
	for _, path := range slices.Sorted(maps.Keys(t.entries)) {
		if err := t.entries[path].write(out, path, within(top, path)); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return cmp.Or(out.Close(), compressed.Close())
}

func (e entry) write(out *tar.Writer, path, name string) error {
	h := &tar.Header{Name: name, Mode: int64(e.Mode().Perm())}
	switch {
	case e.IsDir():
		h.Typeflag = tar.TypeDir
		return out.WriteHeader(h)
	case e.target != "":
		h.Typeflag, h.Linkname = tar.TypeSymlink, within(filepath.Dir(path), e.target)
		return out.WriteHeader(h)
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	h.Typeflag, h.Size = tar.TypeReg, e.Size()
	if err := out.WriteHeader(h); err != nil {
		return err
	}
	_, err = io.Copy(out, file)
	return err
}

// limited is a buffer that refuses to grow beyond MaxSize, so that a huge folder is not read to its end.
type limited struct{ bytes.Buffer }

func (l *limited) Write(data []byte) (int, error) {
	if l.Len()+len(data) > MaxSize {
		return 0, ErrTooLarge
	}
	return l.Buffer.Write(data)
}

// files returns the paths of the regular files, sorted.
func (t *tree) files() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.entries)), func(path string) bool { return !t.entries[path].Mode().IsRegular() })
}

func (t *tree) largest(n int) string {
	paths := t.files()
	slices.SortStableFunc(paths, func(a, b string) int { return cmp.Compare(t.entries[b].Size(), t.entries[a].Size()) })
	var names []string
	for _, path := range paths[:min(n, len(paths))] {
		names = append(names, fmt.Sprintf("%q (%d KiB)", within(t.root, path), (t.entries[path].Size()+1023)>>10))
	}
	return strings.Join(names, ", ")
}
