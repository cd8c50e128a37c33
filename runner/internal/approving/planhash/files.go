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

// addFiles adds to inputs the digests of the files that an approval covers. These are the configuration files of each
// module, the files in a module's folder that the configuration mentions, and the paths that a module names with ../.
// If everything is true, it adds all files in the modules' folders, and in the parent folders that a module names.
func (r Run) addFiles(inputs map[string]string, tree root.Tree, mentioned mentions, everything bool) error {
	w := walker{Run: r, inputs: inputs, mentioned: mentioned, everything: everything, seen: map[visit]bool{}}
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
	seen       map[visit]bool

	// These paths have no links.
	work, root, module string
	call               string // of the module
}

// visit is a walk through a folder. One that follows links has seen all that one without them would.
type visit struct {
	dir    string
	follow bool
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

// addNamed adds what a path with ../ in a module names. In a folder that contains the module, it follows no link to
// another folder: the run's copy of such a folder consists of links, and those lead to the whole machine.
func (w *walker) addNamed(pattern root.Pattern) error {
	hasRunnersFiles := subpath.Contains(pattern.Dir, filepath.Join(w.work, ".terraform", "modules"))
	if hasRunnersFiles {
		return nil
	}
	base := w.module
	inRootsTree := subpath.Contains(filepath.Join(w.work, filepath.Base(w.Dir.Tree())), pattern.Dir)
	if inRootsTree {
		base = w.root
	}
	surroundsModule := subpath.Contains(pattern.Dir, w.root) || subpath.Contains(pattern.Dir, w.module)
	if surroundsModule && !w.everything {
		return nil
	}
	follow := !surroundsModule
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

// add adds a file or a folder. It enters a link to a folder only if follow is true.
func (w *walker) add(path, name string, follow bool) error {
	info, err := os.Stat(path)
	_, errReadlink := os.Readlink(path)
	isLink := errReadlink == nil
	isBrokenLink := isLink && err != nil
	if errors.Is(err, fs.ErrPermission) || workdir.Absent(err) || isBrokenLink {
		return nil // no command can read it either
	}
	if err != nil {
		return err
	}
	if w.leavesOut(path) {
		return nil
	}
	if info.IsDir() {
		isWanted := w.everything || w.mentioned.folder(filepath.Base(path))
		mayEnter := follow || !isLink
		if isWanted && mayEnter {
			return w.whole().addFolder(path, name, follow)
		}
		return nil
	}
	if !info.Mode().IsRegular() || !w.covers(path, info) {
		return nil
	}
	content, err := digest(path, info)
	if content != "" {
		name = withoutVolumeTime(name, path)
		w.inputs["file "+strings.Replace(strings.TrimPrefix(name, "./"), "/./", "/", 1)] = content
	}
	return err
}

// leavesOut reports whether a path belongs to a tool or to the runner, or only gives values to variables, which the plan has already.
func (w *walker) leavesOut(path string) bool {
	base := filepath.Base(path)
	givesValues := publishedIn(path) == w.root && w.Root.GivesValues(base)
	return slices.Contains(toolFolders, base) || workdir.IsGenerated(base) || givesValues
}

// covers reports whether a change to a file ends an approval.
func (w *walker) covers(path string, info fs.FileInfo) bool {
	name := filepath.Base(path)
	if root.IsConfig(name) || name == root.LockFile {
		return true
	}
	writtenByPlan := info.ModTime().After(w.Started) && !info.ModTime().After(time.Now()) // such as an archive_file
	if writtenByPlan {
		return false
	}
	return w.everything || w.mentioned.file(name)
}

func (w *walker) addFolder(path, name string, follow bool) error {
	dir, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	isDone := w.seen[visit{dir, follow}] || w.seen[visit{dir, true}]
	if isDone || dir == w.work {
		return nil
	}
	w.seen[visit{dir, follow}] = true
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

// digest returns a digest of what counts in a file, or "" if nothing does.
func digest(path string, info fs.FileInfo) (string, error) {
	name := filepath.Base(path)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	if root.IsConfig(name) || info.Size() > maxText {
		hash := sha256.New()
		_, err := io.Copy(hash, file)
		return fmt.Sprintf("%x", hash.Sum(nil)), err
	}
	text, err := io.ReadAll(file)
	switch {
	case name == root.LockFile:
		text = bytes.Join(versionLine().FindAll(text, -1), nil)
	case bytes.Contains(text, []byte("approvedPlan")), bytes.Contains(text, []byte("p2:")), bytes.Contains(text, []byte("p3:")):
		text = approvalLine().ReplaceAll(text, nil)
	}
	if len(text) == 0 { // also the file that a shell has just made for the hash
		return "", err
	}
	return fmt.Sprintf("%x", sha256.Sum256(text)), err
}
