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

	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/folder/internal/usage"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/root"
)

// MaxSize is the most bytes that a folder may have when it is compressed.
const MaxSize = 10 << 20

const (
	// partSize leaves room for variables in the Secret of a part, which holds 1 MiB.
	partSize = 900 << 10
	// maxUnpacked is far more than real files within MaxSize have, and saves reading a huge sparse one.
	maxUnpacked = 512 << 20
	archive     = "root" + runflag.ArchiveExt
)

// ErrTooLarge is matched by the error for a folder that exceeds [MaxSize].
var ErrTooLarge = fmt.Errorf("it has more than %d MiB when compressed", MaxSize>>20)

// unpackedError is [ErrTooLarge] for a folder that exceeds maxUnpacked.
type unpackedError struct{}

func (unpackedError) Error() string { return fmt.Sprintf("it has more than %d MiB", maxUnpacked>>20) }
func (unpackedError) Unwrap() error { return ErrTooLarge }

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
	// Omitted has the directories that the configuration names as a whole, and of which only a part was
	// taken along: those around the folder, and those that it passes to a module from elsewhere.
	Omitted []string
	// Repository is the top of the repository, relative to the folder, if all that git tracks was taken along.
	Repository string
	// UsesName is true if the configuration can see the name of its folder, by path.cwd or abspath.
	UsesName bool
	// Remote is true if it calls modules from elsewhere, which were not examined.
	Remote bool
	// Warnings say where the upload differs from what git tracks.
	Warnings []string
}

// Options say more about what a Job needs.
type Options struct {
	// Repository adds all that git tracks around the root, if that has at most 1 MiB when it is compressed.
	Repository bool
	// Include has more files and directories to add, even if a .terraformignore names them. With any, the
	// caller vouches that the upload has what the root reads at paths that are not known before the run.
	Include []string
	// Variables are the files that the Job gets beside the root's own, in their order.
	Variables []root.VarFile
	// Unknown names the variables whose values only the Job sees. A name may end in *.
	Unknown []string
	// Name is the name of the root's folder in the Job, if the root can see it. If it is empty, the folder has
	// its own name only if something around it is uploaded, and otherwise "root". With the name "root", a
	// folder that needs nothing from around it is uploaded without its repository, and is the top of the upload.
	Name string
}

// Pack is [Options.Pack] without options.
func Pack(dir string) (Upload, error) { return Options{}.Pack(dir) }

// Pack reads the root module in dir with all that is below it, and what it needs from above: local
// modules, the targets of symbolic links, the files that it reads, and the paths with ../ in its strings.
// It leaves out .git, .terraform, .captf, states, saved plans, and what a .terraformignore names. It returns an error
// if the root could take a file that is left out as missing, without failing.
func (o Options) Pack(dir string) (Upload, error) {
	found, err := gather(dir, o)
	if err != nil {
		return Upload{}, err
	}
	u := Upload{Paths: found.files(), Omitted: found.relative(found.incomplete()), UsesName: found.usage.Name, Remote: found.usage.Remote}
	u.Warnings = found.warnings()
	if found.repository != "" {
		u.Repository = within(found.root, found.repository)
	}
	if found.plain() {
		u.Files, err = found.contents()
		return u, err
	}
	const advice = "%w; the largest files are %s: name what the root does not need in a " + ignoreFile + ", or put the root into an image"
	if found.size() > maxUnpacked {
		return Upload{}, fmt.Errorf(advice, unpackedError{}, found.largest(5))
	}
	name, err := found.layout(o.Name)
	if err != nil {
		return Upload{}, err
	}
	compressed := limited{max: MaxSize}
	if err := found.write(&compressed, name); errors.Is(err, ErrTooLarge) {
		return Upload{}, fmt.Errorf(advice, ErrTooLarge, found.largest(5))
	} else if err != nil {
		return Upload{}, err
	}
	u.Files, u.Root, u.Above = map[string][]byte{}, runflag.InArchive(archive, name(found.root)), found.relative(found.above)
	for part := range slices.Chunk(compressed.Bytes(), partSize) {
		u.Files[naming.Part(archive, len(u.Files))] = part
	}
	return u, nil
}

// layout returns the function that gives each path its name in the archive. The root's folder gets rootName.
func (t *tree) layout(rootName string) (func(path string) string, error) {
	top := t.top()
	if rootName == "" || top == t.root && rootName == runflag.TopFolder || !t.usage.Name && !t.usage.Remote {
		return func(path string) string { return within(top, path) }, nil
	}
	renamed := filepath.Join(filepath.Dir(t.root), rootName)
	if filepath.Base(renamed) != rootName {
		return nil, fmt.Errorf("%q is not the name of a folder", rootName)
	}
	for path := range t.entries {
		if renamed != t.root && subpath.Contains(renamed, path) {
			return nil, fmt.Errorf("its folder cannot be called %s, because %s is uploaded too", rootName, within(t.root, path))
		}
	}
	switch {
	case t.usage.Splits:
		top = filepath.VolumeName(top) + string(filepath.Separator)
	case top == t.root || t.usage.Name:
		top = filepath.Dir(top) // so that the highest folder has its name too
	}
	return func(path string) string {
		if subpath.Contains(t.root, path) {
			path = filepath.Join(renamed, within(t.root, path))
		}
		return within(top, path)
	}, nil
}

// inert has the dot files of common tools, which alone do not call for an archive.
var inert = []string{".DS_Store", ".editorconfig", ".gitattributes", ".gitignore", ".opentofu-version", ".terraform-version", ".tflint.hcl", ignoreFile}

// plain reports whether the files can be those of a Secret. Such a Job also works with a runner that
// is older than --root. But the files lose their permissions, the folder its name, and the inert files
// are dropped, so the root must not be able to tell.
func (t *tree) plain() bool {
	tells := func(read usage.Read) bool {
		return read.Glob != "" || read.Path == "" || slices.Contains(inert, filepath.Base(read.Path))
	}
	if t.usage.Name || t.usage.Archives || t.usage.Remote || slices.ContainsFunc(t.usage.Reads, tells) || t.top() != t.root {
		return false
	}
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
func (t *tree) write(w io.Writer, name func(path string) string) error {
	compressed := gzip.NewWriter(w)
	out := tar.NewWriter(compressed)
	for _, path := range slices.Sorted(maps.Keys(t.entries)) {
		if err := t.entries[path].write(out, path, name); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return cmp.Or(out.Close(), compressed.Close())
}

func (e entry) write(out *tar.Writer, path string, name func(string) string) error {
	h := &tar.Header{Name: name(path), Mode: int64(e.Mode().Perm())}
	switch {
	case e.IsDir():
		h.Typeflag = tar.TypeDir
		return out.WriteHeader(h)
	case e.target != "":
		h.Typeflag, h.Linkname = tar.TypeSymlink, within(filepath.Dir(name(path)), name(e.target))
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

// limited is a buffer that refuses to grow beyond max, so that a huge folder is not read to its end.
type limited struct {
	bytes.Buffer
	max int
}

func (l *limited) Write(data []byte) (int, error) {
	if l.Len()+len(data) > l.max {
		return 0, ErrTooLarge
	}
	return l.Buffer.Write(data)
}

// files returns the paths of the regular files, sorted.
func (t *tree) files() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.entries)), func(path string) bool { return !t.entries[path].Mode().IsRegular() })
}

// size returns the bytes of all files.
func (t *tree) size() (total int64) {
	for _, e := range t.entries {
		if e.Mode().IsRegular() {
			total += e.Size()
		}
	}
	return total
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
