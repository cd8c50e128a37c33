// Package folder turns a root module on disk into files for package launch, so that a Job runs it as tofu or terraform
// would run it in that folder. Start with [Options.Pack].
//
// The root is the root module's folder. A folder around the root is one of its parent directories. A module from
// elsewhere is one that is not on this machine, such as a module from a registry, so that its code cannot be examined.
package folder

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/squeeze"
	"github.com/captf/captf-runner/runner/naming"
)

// MaxSize is the most bytes that a folder may have when it is compressed.
const MaxSize = 10 << 20

const (
	// partSize is the most bytes of the archive that go into one Secret. A Secret holds 1 MiB, and the rest is left for
	// variables.
	partSize = 900 << 10
	// maxUnpacked is the most bytes that a folder may have before compression. Real files that fit into MaxSize have
	// far less. The limit avoids reading a huge sparse file.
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
	// Files is the value for the field Files of launch.Spec: the folder's own files, or the parts of an archive.
	Files map[string][]byte
	// Root is the value for the field Root of launch.Template. It names the root module within the archive, and is
	// empty if Files has the folder's own files.
	Root string
	// Paths has the regular files on this machine that the upload was made from.
	Paths []string
	// Above has what lies outside the folder and was taken along, relative to the folder.
	Above []string
	// Omitted has the directories that the configuration refers to as a whole, but of which only a part was uploaded.
	// They are parent directories of the folder, or directories that it passes to a module that is not on this machine.
	Omitted []string
	// Repository is the top of the repository, relative to the folder, if all that git tracks was taken along.
	Repository string
	// UsesName is true if the configuration can see the name of its folder, by path.cwd or abspath.
	UsesName bool
	// UsesWorkspace is true if the configuration uses terraform.workspace.
	UsesWorkspace bool
	// Remote is true if the configuration calls modules that are not on this machine, and so were not examined.
	Remote bool
	// Warnings say where the upload differs from what git tracks.
	Warnings []string
	// Digest covers the files that can matter to a run, for [Cache.Matches]. It is empty without [Options.WithDigest].
	Digest string
}

// Options say more about what a Job needs.
type Options struct {
	// Repository also uploads every file that git tracks in the root module's repository, if those have at most 1 MiB
	// when compressed.
	Repository bool
	// Include has more files and directories to upload, even if a .terraformignore names them. A person has typed them,
	// so they may lie outside the repository. With one that lies inside, the caller also confirms that the upload has
	// every file that the root module reads at a path which is not known before the run.
	Include []string
	// Listed is like Include, but comes from the stack file. So it allows nothing from outside the repository.
	Listed []string
	// StackDir is the folder of the stack file, without symbolic links, or "". Without git, it stands for the repository.
	StackDir string
	// ForApply adds the checks that must not block a destroy or a drift check. They refuse to upload an untracked file
	// that may be private: a .env, an .envrc, a variable file, or a file that an archive_file excludes. Such a file is
	// allowed if Include, Listed, Given or Settings names that very file.
	ForApply bool
	// WithDigest asks for [Upload.Digest].
	WithDigest bool
	// Given has the paths of the files whose content the Job gets anyway, as Variables.
	Given []string
	// Settings has the paths of the files of --backend-config, whose content the Job gets as flags.
	Settings []string
	// Variables are the files that the Job gets beside the root's own, in their order.
	Variables []root.VarFile
	// Unknown names the variables whose values only the Job sees. A name may end in *.
	Unknown []string
	// Name is the name that the root module's folder gets in the Job. It has an effect only if the configuration can
	// see that name, or calls a module from elsewhere, which might see it. Otherwise, and if Name is empty, the folder
	// keeps its own name if anything outside it is uploaded, and is otherwise called "root". If Name is "root", a
	// folder that needs nothing from outside is uploaded without its repository, and is the top of the upload.
	Name string
}

// Pack reads the root module in dir with all that is below it, and what it needs from outside: local modules, the
// targets of symbolic links, the files that it reads, and the paths with ../ in its strings. It leaves out .git,
// .terraform, .captf, states, saved plans, what a .terraformignore names, and private files that evidently nothing reads.
//
// It returns an error if the root module could silently miss a file that is left out, as fileset or fileexists would.
// The Job would then plan something else than a run on this machine. It also returns an error if the upload would have
// anything from outside the repository, or from .git, that [Options.Include] does not name.
func (o Options) Pack(dir string) (Upload, error) {
	found, err := gather(dir, o)
	if err != nil {
		return Upload{}, err
	}
	u := Upload{Paths: found.files(), Omitted: found.relative(found.incomplete()), UsesName: found.usage.Name, Remote: found.usage.Remote}
	u.Warnings = found.warnings()
	u.UsesWorkspace = found.usage.Workspace
	if found.repository != "" {
		u.Repository = within(found.root, found.repository)
	}
	if o.WithDigest { // before the files are packed, so that an edit in between counts as a change
		if u.Digest, err = found.digest(o); err != nil {
			return Upload{}, err
		}
	}
	if found.plain() {
		u.Files, err = found.contents()
		return u, err
	}
	name, err := found.layout(o.Name)
	if err != nil {
		return Upload{}, err
	}
	compressed, err := found.archive(name, MaxSize)
	if errors.Is(err, ErrTooLarge) {
		return Upload{}, found.tooLargeError(ErrTooLarge)
	} else if err != nil {
		return Upload{}, err
	}
	u.Files, u.Root, u.Above = map[string][]byte{}, runflag.InArchive(archive, name(found.root)), found.relative(found.above)
	for part := range slices.Chunk(compressed, partSize) {
		u.Files[naming.Part(archive, len(u.Files))] = part
	}
	return u, nil
}

// layout returns the function that gives each path its name in the archive.
//
// The root module's folder is renamed to rootName only if that is not empty and the name may matter: the configuration
// can see it (usage.Name), or calls a module that is not on this machine (usage.Remote). Otherwise each name is simply
// relative to the topmost directory of the upload. The same holds if the root module's folder is that directory and
// rootName is runflag.TopFolder, because a Job unpacks the archive into a folder of that name.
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
		top = filepath.Dir(top) // so that the topmost uploaded folder keeps its name too
	}
	return func(path string) string {
		if subpath.Contains(t.root, path) {
			path = filepath.Join(renamed, within(t.root, path))
		}
		return within(top, path)
	}, nil
}

// inert has the dot files of common tools, which a run does not need. They are left out of a plain upload, so they
// alone do not make an archive necessary.
var inert = []string{".DS_Store", ".editorconfig", ".gitattributes", ".gitignore", ".opentofu-version", ".terraform-version", ".tflint.hcl", ignoreFile}

// plain reports whether the files can be uploaded as the keys of a Secret, without an archive. That also works with a
// runner that is too old to know --root. But the files lose their permissions, the folder loses its name, and the
// [inert] files are dropped. So plain reports false if the root module could notice any of that.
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

// archive returns the entries as a gzipped tar archive, or [ErrTooLarge] if that has more bytes than limit. The function
// name returns the name in the archive for each path. The archive has neither times nor owners, so that equal folders
// decompress to equal bytes.
func (t *tree) archive(name func(path string) string, limit int) ([]byte, error) {
	buffer := limited{max: squeeze.Reach(limit)}
	compressor := squeeze.NewWriter(&buffer)
	out := tar.NewWriter(compressor)
	for _, path := range slices.Sorted(maps.Keys(t.entries)) {
		if err := t.entries[path].write(out, path, name); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	if err := cmp.Or(out.Close(), compressor.Close()); err != nil {
		return nil, err
	}
	compressed := squeeze.Fit(buffer.Bytes(), limit)
	if len(compressed) > limit {
		return nil, ErrTooLarge
	}
	return compressed, nil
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

// tooLargeError adds the largest files to cause.
func (t *tree) tooLargeError(cause error) error {
	paths := t.files()
	slices.SortStableFunc(paths, func(a, b string) int { return cmp.Compare(t.entries[b].Size(), t.entries[a].Size()) })
	var names []string
	for _, path := range paths[:min(5, len(paths))] {
		names = append(names, fmt.Sprintf("%q (%d KiB)", within(t.root, path), (t.entries[path].Size()+1023)>>10))
	}
	return fmt.Errorf("%w; the largest files are %s: name what the root does not need in a %s, or put the root into an image", cause, strings.Join(names, ", "), ignoreFile)
}
