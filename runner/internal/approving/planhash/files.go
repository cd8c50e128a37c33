package planhash

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/root"
)

// addFiles adds the configuration files of the modules, the mentioned files in their folders, and what their
// strings name with ../. With everything, it adds all that is in their folders, and in those around them that they name.
func (r Run) addFiles(inputs map[string]string, tree root.Tree, mentioned mentions, everything bool) error {
	w := walker{Run: r, inputs: inputs, mentioned: mentioned, everything: everything, seen: map[string]bool{}}
	var err error
	w.work, err = filepath.EvalSymlinks(r.Dir.Path)
	if err != nil {
		return err
	}
	for _, call := range slices.Sorted(maps.Keys(tree)) { // the root is the first
		if err := w.addModule(call, tree[call]); err != nil {
			return err
		}
	}
	return w.addSurroundings(tree)
}

// walker adds each file once, under a name that does not depend on where the run works.
type walker struct {
	Run
	inputs     map[string]string
	mentioned  mentions
	everything bool
	seen       map[string]bool

	// These paths have no links.
	work, root, module string
	call               string // of the module
}

func (w *walker) addModule(call, dir string) (err error) {
	w.call = call
	w.module, err = filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	if call == "" {
		w.root = w.module
	}
	if err := w.addFolder(w.module, w.name(w.module, w.module), true); err != nil {
		return err
	}
	named, err := root.Above(w.module, w.root)
	if err != nil {
		return err
	}
	slices.SortFunc(named, func(a, b root.Pattern) int { return strings.Compare(a.Dir+"\x00"+a.Glob, b.Dir+"\x00"+b.Glob) })
	for _, pattern := range named {
		if err := w.addNamed(pattern); err != nil {
			return err
		}
	}
	return nil
}

// addNamed follows no link to a folder from a folder around the root: in a mirror, those lead to the whole machine.
func (w *walker) addNamed(pattern root.Pattern) error {
	if subpath.Contains(pattern.Dir, filepath.Join(w.work, ".terraform", "modules")) { // it has the runner's own files
		return nil
	}
	base := w.module
	if subpath.Contains(filepath.Join(w.work, filepath.Base(w.Dir.Tree())), pattern.Dir) {
		base = w.root
	}
	follow := !subpath.Contains(pattern.Dir, w.root) && !subpath.Contains(pattern.Dir, w.module)
	if !follow && !w.everything {
		return nil
	}
	matches := []string{"."}
	if pattern.Glob != "" {
		matches, _ = fs.Glob(os.DirFS(pattern.Dir), pattern.Glob) // a malformed pattern names nothing
	}
	for _, match := range matches {
		path := filepath.Join(pattern.Dir, match)
		if err := w.whole().add(path, w.name(base, path), follow); err != nil {
			return err
		}
	}
	return nil
}

// whole returns a walker that takes every file.
func (w walker) whole() *walker {
	w.everything = true
	return &w
}

// name returns a path relative to base, which is the root or the current module.
func (w *walker) name(base, path string) string {
	relative, _ := filepath.Rel(base, path) // both are absolute
	if base == w.root {
		return relative
	}
	return "module." + w.call + "/" + relative
}

// toolFolders differ from run to run.
var toolFolders = []string{".git", ".terraform", ".captf"}

func (w *walker) add(path, name string, follow bool) error {
	info, err := os.Stat(path)
	_, errLink := os.Readlink(path)
	switch base := filepath.Base(path); {
	case errors.Is(err, fs.ErrPermission), workdir.Absent(err), err != nil && errLink == nil:
		return nil // no command can read it either
	case err != nil:
		return err
	case slices.Contains(toolFolders, base), workdir.IsGenerated(base), filepath.Dir(path) == w.root && w.Root.GivesValues(base):
		return nil
	case info.IsDir() && (w.everything || w.mentioned.folder(base)) && (follow || errLink != nil):
		return w.whole().addFolder(path, name, follow)
	case !info.Mode().IsRegular():
		return nil
	}
	content, err := w.content(path, info)
	if content != "" {
		w.inputs["file "+strings.Replace(strings.TrimPrefix(name, "./"), "/./", "/", 1)] = content
	}
	return err
}

func (w *walker) addFolder(path, name string, follow bool) error {
	dir, err := filepath.EvalSymlinks(path)
	key := fmt.Sprint(follow, dir)
	if err != nil || w.seen[key] || w.seen[fmt.Sprint(true, dir)] || dir == w.work {
		return err
	}
	w.seen[key] = true
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrPermission) {
		return err
	}
	for _, entry := range entries {
		if err := w.add(filepath.Join(dir, entry.Name()), name+"/"+entry.Name(), follow); err != nil {
			return err
		}
	}
	return nil
}

var (
	// approvalLine matches an approval that is committed beside the root: a hash alone, or a Workspace's field.
	approvalLine = lazyregexp.New(`(?m)^[ \t]*(p[23]:[0-9a-f]{64}|"?approvedPlan"?:[ \t]*["']?(p[23]:[0-9a-f]{64})?["']?,?)[ \t]*\r?(\n|\z)`)
	// versionLine matches the version of a provider in a lock file. Init adds checksums that depend on the machine.
	versionLine = lazyregexp.New(`(?m)^[ \t]*version[ \t]*=.*"`)
)

// maxText is the size in bytes up to which a file is searched for an approval.
const maxText = 1 << 20

// content returns a digest of a file, or "" if the file does not count.
func (w *walker) content(path string, info fs.FileInfo) (string, error) {
	name := filepath.Base(path)
	config, lock := root.IsConfig(name), name == root.LockFile
	byPlan := info.ModTime().After(w.Started) && !info.ModTime().After(time.Now()) // such as an archive_file
	if !config && !lock && (byPlan || !w.everything && !w.mentioned.file(name)) {
		return "", nil
	}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := sha256.New()
	if config || info.Size() > maxText {
		_, err := io.Copy(hash, file)
		return fmt.Sprintf("%x", hash.Sum(nil)), err
	}
	text, err := io.ReadAll(file)
	switch {
	case lock:
		text = bytes.Join(versionLine().FindAll(text, -1), nil)
	case bytes.Contains(text, []byte("approvedPlan")), bytes.Contains(text, []byte("p2:")), bytes.Contains(text, []byte("p3:")):
		text = approvalLine().ReplaceAll(text, nil)
	}
	if len(text) == 0 { // also the file that a shell has just made for the hash
		return "", err
	}
	return fmt.Sprintf("%x", sha256.Sum256(text)), err
}
