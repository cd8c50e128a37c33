package folder

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/ignore"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/files/terragrunt"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

const (
	ignoreFile = ".terraformignore"
	// maxEntries ends the search if a link leads to a home directory or the like.
	maxEntries = 100_000
)

// tree is what a root needs from the disk. Its paths are absolute, and lead through no link.
type tree struct {
	cache          *Cache
	root           string
	entries        map[string]entry
	needed         map[string]entry // the entries, except those that were added only because git tracks them
	around         string           // the folder whose tracked files were added, if any
	above, omitted []string
	modules        map[string]bool // the directories of the modules that were examined
	rules          map[string]ignore.Rules
	usage          *usage.Usage
	readers        *usage.Readers
	given          []fs.FileInfo   // the files of Options.Given
	included       []string        // the paths of Options.Include and Options.Listed that are among the repository's files
	exempt         []string        // the included paths that are uploaded whatever a .terraformignore says
	repository     string          // the top of the repository, if all files that git tracks were added
	tooLarge       bool            // the repository was to be added, and did not fit
	workTree       string          // the top of the repository, if there is one
	tracked        map[string]bool // the files that git tracks
	trackedDirs    map[string]bool // the folders above those files
	limit          limit
	unused         map[string]bool // the files that are left out because nothing reads them
	untracked      []listed        // files in parent directories that a listing matches, but that git does not track
}

type entry struct {
	fs.FileInfo
	target string // the target, if the entry is a symbolic link
}

// gatherNeeds finds what the root module in dir needs, without the rest of its repository.
func (c *Cache) gatherNeeds(dir string, o Options) (*tree, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir) // as the kernel does before it follows a ..
	}
	if err != nil {
		return nil, err
	}
	if configured, err := root.HasConfig(dir); !configured {
		_, onlyTerragrunt := terragrunt.Check(dir, nil)
		return nil, cmp.Or(err, onlyTerragrunt, errors.New("it has no .tf, .tf.json, .tofu or .tofu.json file"))
	}
	t := &tree{cache: c, root: dir, entries: map[string]entry{}, modules: map[string]bool{}, rules: map[string]ignore.Rules{}, unused: map[string]bool{}}
	known := c.indexAround(dir)
	t.workTree, t.tracked, t.trackedDirs = known.top, known.files, known.folders
	t.limit = c.limitOf(dir, o)
	if t.usage, err = usage.Of(usage.Source{Dir: dir, Variables: o.Variables, Unknown: o.Unknown}); err != nil {
		return nil, err
	}
	t.readers, t.given = t.usage.Readers(), statAll(o.Given)
	for _, path := range slices.Concat(o.Listed, o.Include) {
		if err := t.include(path); err != nil {
			return nil, fmt.Errorf("--include: %w", err)
		}
	}
	if err := t.addNeeds(dir); err != nil {
		return nil, err
	}
	err = t.addReads()
	if err == nil {
		err = t.addReadThroughLinks()
	}
	t.needed = maps.Clone(t.entries)
	return t, err
}

// gather finds all that is uploaded for the root module in dir, and checks it.
func gather(dir string, o Options) (*tree, error) {
	t, err := new(Cache).gatherNeeds(dir, o)
	if err == nil && o.Repository && !t.staysAtTop(o.Name) {
		err = t.addRepository()
	}
	if err != nil {
		return nil, err
	}
	if t.size() > maxUnpacked { // before the other checks, whose advice would not help
		return nil, t.tooLargeError(unpackedError{})
	}
	if o.ForApply {
		// an --include that confirms a private file says nothing about the other files
		t.included = slices.DeleteFunc(t.included, t.isPrivate)
		err = t.checkPrivate(statAll(o.Settings))
	}
	return t, cmp.Or(t.checkUnknown(), t.checkHanded(), t.checkUntracked(), err)
}

// staysAtTop reports whether the root module has to run in the very directory into which a Job unpacks the upload,
// where there is no room for a repository around it. An earlier apply in that directory may have seen its path, for
// example through path.cwd, so the path must not change.
func (t *tree) staysAtTop(name string) bool {
	return name == runflag.TopFolder && name != filepath.Base(t.root) && (t.usage.Name || t.usage.Remote) && t.top() == t.root && t.workTree != t.root
}

func (t *tree) include(path string) error {
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err == nil {
		path, err = t.follow(path)
	}
	if err != nil {
		return err
	}
	if t.limit.holds(path) { // a path from elsewhere says nothing about the repository's files
		t.included = append(t.included, path)
	}
	if subpath.Contains(path, t.root) { // for the root or one of its parents, the ignore rules still apply
		return t.add(path)
	}
	t.exempt = append(t.exempt, path)
	delete(t.entries, path)
	return t.add(path)
}

// addNeeds adds the module in dir, the paths outside it that its strings name, and the same for the local modules that
// it calls.
func (t *tree) addNeeds(dir string) error {
	if t.modules[dir] {
		return nil
	}
	t.modules[dir] = true
	if err := t.add(dir); err != nil {
		return err
	}
	if err := t.checkWhole(dir); err != nil {
		return err
	}
	outline, err := root.ReadOutline(dir)
	if err != nil {
		return err
	}
	for _, source := range slices.Sorted(maps.Values(outline.Calls)) {
		if !strings.HasPrefix(source, "./") && !strings.HasPrefix(source, "../") {
			continue
		}
		module, err := t.follow(filepath.Join(dir, source))
		if err == nil && module != "" {
			err = t.addNeeds(module)
		}
		if err != nil {
			return err
		}
	}
	named, err := root.AboveExcept(dir, t.root, func(path string) bool { return !t.has(path) })
	for _, pattern := range named {
		err = cmp.Or(err, t.addMatches(pattern))
	}
	return err
}

// checkWhole returns an error if the upload lacks a file of the module that the runtime reads by itself, such as a .tf
// file. The runtime would plan to delete the resources that the file declares.
func (t *tree) checkWhole(module string) error {
	files, err := os.ReadDir(module)
	for _, file := range files {
		name, path := file.Name(), filepath.Join(module, file.Name())
		if _, taken := t.entries[path]; taken || file.IsDir() || !root.IsConfig(name) && (module != t.root || !root.IsRead(name)) {
			continue
		}
		if _, err := os.Stat(path); err != nil {
			return err
		}
		return fmt.Errorf("a %s leaves out %s, which the runtime reads: exempt it with the rule !%s, or move it away", ignoreFile, within(t.root, path), name)
	}
	return err
}

// addMatches adds the files that match a path from a string of a module. That the string is a path is only a guess, so
// addMatches never adds a whole parent directory of the root module, and records it in t.omitted instead.
func (t *tree) addMatches(p root.Pattern) error {
	if _, taken := t.entries[p.Dir]; !taken && subpath.Contains(p.Dir, t.root) && (p.Glob == "" || p.Glob == "*" || strings.HasPrefix(p.Glob, "*/")) {
		t.omitted = append(t.omitted, p.Dir)
		return nil
	}
	if p.Glob == "" {
		return t.addNamed(p.Dir)
	}
	matches, err := fs.Glob(os.DirFS(p.Dir), p.Glob)
	if err != nil || strings.Contains(p.Glob, "{") { // fileset knows more patterns
		return t.addMatches(root.Pattern{Dir: p.Dir})
	}
	for _, match := range matches {
		err = cmp.Or(err, t.addNamed(filepath.Join(p.Dir, match)))
	}
	return err
}

func (t *tree) addNamed(path string) error {
	info, err := os.Stat(path)
	if err != nil || subpath.Contains(path, t.root) {
		return nil // a module may write it
	}
	excluded, err := t.excludes(path, info.IsDir())
	if err != nil || excluded && !info.IsDir() {
		return err
	}
	if excluded {
		return t.addBelow(path) // a rule may exempt some of its files
	}
	if path, err = t.follow(path); path == "" {
		return err
	}
	return t.add(path)
}

// follow adds the symbolic links on the way to a path, and returns the path without links. It returns "" and no error
// if the path does not exist: the runtime explains a missing file better, and a rendered root may mean a path in the
// image.
func (t *tree) follow(path string) (string, error) {
	if _, err := os.Stat(path); err != nil {
		if errors.Is(err, fs.ErrPermission) {
			return "", err
		}
		return "", nil
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path, nil
	}
	parent, err := t.follow(parent)
	if err != nil {
		return "", err
	}
	path = filepath.Join(parent, filepath.Base(path))
	info, err := os.Lstat(path)
	if err != nil || info.Mode().Type() != fs.ModeSymlink {
		return path, err
	}
	target, err := filepath.EvalSymlinks(path)
	t.entries[path] = entry{info, target}
	return target, err
}

// add adds a path with all that is below it or that it links to.
func (t *tree) add(path string) error {
	if e, has := t.entries[path]; has && e.target == "" {
		return nil
	}
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return err
	case len(t.entries) >= maxEntries:
		return fmt.Errorf("it has more than %d files, such as %s: name what the root does not need in a %s", maxEntries, path, ignoreFile)
	case info.Mode().Type() == fs.ModeSymlink:
		if path, err = t.follow(path); path == "" {
			return err
		}
		return t.add(path)
	case !info.IsDir() && !info.Mode().IsRegular(): // a socket or a pipe has no content
		return nil
	}
	if err := t.checkLimit(path); err != nil {
		return err
	}
	if _, inside := t.entries[filepath.Dir(path)]; !inside && path != t.root && !subpath.Contains(t.root, path) {
		t.above = append(t.above, path)
	}
	if t.entries[path] = (entry{FileInfo: info}); !info.IsDir() {
		return nil
	}
	before := len(t.entries)
	err = t.addBelow(path)
	if len(t.entries) == before && !t.isExempt(path) && t.isUnused(path) {
		delete(t.entries, path) // leave out the unused folder itself too
	}
	return err
}

func (t *tree) addBelow(dir string) error {
	below, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range below {
		path := filepath.Join(dir, e.Name())
		excluded, err := t.excludes(path, e.IsDir())
		switch {
		case err != nil:
		case !excluded:
			err = t.add(path)
		case e.IsDir() && !isOwn(path) && t.rules[dir].HasExceptions():
			err = t.addBelow(path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// excludes reports whether a path is left out of the upload, because it belongs to a tool, is private and of no use, or a
// .terraformignore names it. A file of the root module or of a called module is not left out just because the module's own directory has an
// excluded name.
func (t *tree) excludes(path string, isDir bool) (bool, error) {
	if slices.Contains(t.exempt, path) {
		return false, nil
	}
	wanted := path
	for wanted != filepath.Dir(wanted) && (wanted == path || !t.modules[wanted] && !subpath.Contains(wanted, t.root)) {
		if isOwn(wanted) {
			return true, nil
		}
		wanted = filepath.Dir(wanted)
	}
	rules, err := t.rulesIn(filepath.Dir(path))
	if err != nil {
		return true, err
	}
	switch {
	case t.isExempt(path):
		return false, nil
	case rules.Match(filepath.ToSlash(path), isDir, filepath.ToSlash(wanted)):
		return true, nil
	case !isDir && t.isUnused(path):
		t.unused[path] = true
		return true, nil
	}
	return false, nil
}

// isExempt reports whether the user has included a path, or a folder around it. A folder that contains the root does
// not count.
func (t *tree) isExempt(path string) bool {
	return slices.ContainsFunc(t.exempt, func(dir string) bool { return subpath.Contains(dir, path) })
}

var toolFolders = []string{".git", ".terraform", ".captf"}

// stateName matches states, their backups and lock notes, and the folder of the workspaces.
var stateName = lazyregexp.New(`\.tfstate(\.d|\.lock\.info|(\.\d+)?\.backup)?$`)

// isOwn reports whether a path belongs to git, a runtime or a local run. A saved plan, and a copy of a state
// under a similar name, are told from other data by their content.
func isOwn(path string) bool {
	name := filepath.Base(path)
	if slices.Contains(toolFolders, name) || stateName().MatchString(name) {
		return true
	}
	if root.IsConfig(name) {
		return false
	}
	start := startOf(path)
	// the second test is for gzip
	looksLikeState := bytes.Contains(start, []byte(`"lineage"`)) || bytes.HasPrefix(start, []byte("\x1f\x8b"))
	return isSavedPlan(start) || (looksLikeState && strings.Contains(name, ".tfstate."))
}

// startOf returns the first bytes of a regular file, and nil for anything else.
func startOf(path string) []byte {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil // packing it reports the error
	}
	defer file.Close()
	start, _ := io.ReadAll(io.LimitReader(file, 4096))
	return start
}

// isSavedPlan reports whether a file starts as a zip archive whose first entry is called tfplan. A saved plan
// may have any name, and holds the whole state.
func isSavedPlan(start []byte) bool {
	const lengthAt, nameAt, name = 26, 30, "tfplan" // offsets in the header of a zip entry
	if len(start) < nameAt || !bytes.HasPrefix(start, []byte("PK\x03\x04")) {
		return false
	}
	return int(start[lengthAt]) == len(name) && bytes.HasPrefix(start[nameAt:], []byte(name))
}

// rulesIn returns the rules of a directory and of those above it, up to the top of its repository.
func (t *tree) rulesIn(dir string) (rules ignore.Rules, err error) {
	if known, ok := t.rules[dir]; ok {
		return known, nil
	}
	if gittop.Of(dir) != dir && filepath.Dir(dir) != dir {
		if rules, err = t.rulesIn(filepath.Dir(dir)); err != nil {
			return nil, err
		}
	}
	file := filepath.Join(dir, ignoreFile)
	text, err := textfile.ReadFile(file, 1<<20)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if rules, err = rules.With(filepath.ToSlash(dir), string(text)); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	t.rules[dir] = rules
	return rules, nil
}

// top returns the deepest directory that contains all entries, and all directories that the configuration's paths lead
// through.
func (t *tree) top() string {
	top := t.root
	for _, path := range slices.Concat(slices.Collect(maps.Keys(t.entries)), t.usage.Passed) {
		for !subpath.Contains(top, path) && filepath.Dir(top) != top {
			top = filepath.Dir(top)
		}
	}
	return top
}

// relative returns paths as seen from the root, sorted, each once.
func (t *tree) relative(paths []string) (names []string) {
	for _, path := range paths {
		names = append(names, within(t.root, path))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// within returns a path as seen from dir, with slashes.
func within(dir, path string) string {
	name, _ := filepath.Rel(dir, path) // both are absolute, or both are names in the archive
	return filepath.ToSlash(name)
}
