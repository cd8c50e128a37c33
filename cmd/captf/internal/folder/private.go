package folder

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/shell"
)

var (
	envFile    = lazyregexp.New(`^\.env(rc)?($|\.)`)
	varFile    = lazyregexp.New(`\.tfvars(\.json)?$`)
	sampleFile = lazyregexp.New(`\b(example|sample|template|dist)\b`)
)

// isUnused reports whether a file is private or excluded from an archive, and evidently of no use to the run. A
// provider may read a .env by default, so a .env counts as unused only if an archive excludes it too.
func (t *tree) isUnused(path string) bool {
	isCandidate := t.isPrivate(path) || t.isExcluded(path)
	if !isCandidate || isAmong(t.given, path) {
		return false
	}
	if target, err := filepath.EvalSymlinks(path); err == nil && target != path && t.readers.MayRead(target) {
		return false
	}
	return (varFile().MatchString(path) || t.readers.Excludes(path)) && !t.readers.MayRead(path)
}

// addReadThroughLinks adds the files that seemed unused, but that the run may read through a link to a folder around them.
func (t *tree) addReadThroughLinks() error {
	for before := -1; before != len(t.entries); { // an added file may be another such link
		before = len(t.entries)
		links := map[string][]string{} // by their target
		for link, e := range t.entries {
			if e.target != "" {
				links[e.target] = append(links[e.target], link)
			}
		}
		for _, path := range slices.Sorted(maps.Keys(t.unused)) {
			if t.has(path) || !t.mayReadThrough(links, path) {
				continue
			}
			if err := t.add(path); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *tree) mayReadThrough(links map[string][]string, path string) bool {
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		for _, link := range links[dir] {
			if t.readers.MayRead(filepath.Join(link, within(dir, path))) {
				return true
			}
		}
	}
	return false
}

// checkPrivate refuses the private files in the upload that the run does not seem to need, because colleagues can read
// them there. It does not leave them out, since a script or a downloaded module might then take a default in silence.
// The files in settings may stay.
func (t *tree) checkPrivate(settings []fs.FileInfo) error {
	linked, privateLink := map[string]bool{}, map[string]string{} // by the target of a link
	for link, e := range t.entries {
		switch {
		case e.target == "":
		case t.isPrivate(link):
			privateLink[e.target] = link
		default:
			linked[e.target] = true
		}
	}
	private := slices.DeleteFunc(t.files(), func(path string) bool {
		return !t.isPrivate(path) || t.isConfirmed(path) || isAmong(t.given, path) || isAmong(settings, path) || linked[path] || t.readers.Reads(path)
	})
	if len(private) == 0 {
		return nil
	}
	first := cmp.Or(privateLink[private[0]], private[0]) // a link brings its target along, whatever the rules say of that
	// Name a whole excluded folder, such as .venv, so that the user needs only one line in the .terraformignore.
	for t.isExcluded(filepath.Dir(first)) {
		first = filepath.Dir(first)
	}
	dir := t.ignoredFrom(first)
	return fmt.Errorf("git does not track %s, and the upload is stored in the cluster: leave out each that no script or module reads, as with the line /%s in %s; "+
		"only if the run needs one, confirm it, as with --include %s", t.firstNames(private), within(dir, first), shell.Quote(filepath.Join(dir, ignoreFile)), shell.Quote(first))
}

// isConfirmed reports whether the user has included that very file, or an excluded folder around it.
func (t *tree) isConfirmed(path string) bool {
	return slices.ContainsFunc(t.exempt, func(named string) bool {
		return named == path || subpath.Contains(named, path) && t.isExcluded(named)
	})
}

// ignoredFrom returns a folder whose .terraformignore has a say about a file. It avoids the file's own folder, which the
// root module may pack into an archive.
func (t *tree) ignoredFrom(file string) string {
	top := gittop.Of(filepath.Dir(file))
	for dir := filepath.Dir(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if dir == top || subpath.Contains(dir, t.root) {
			return dir
		}
	}
	return filepath.Dir(file)
}

func statAll(paths []string) (files []fs.FileInfo) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			files = append(files, info)
		}
	}
	return files
}

func isAmong(files []fs.FileInfo, path string) bool {
	info, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(files, func(file fs.FileInfo) bool { return os.SameFile(file, info) })
}

// isPrivate reports whether a file that git does not track may hold a person's secrets: it is named like a .env or a
// variable file, or an archive excludes it. Without git only a name like .env counts, because nothing shows whether the
// other files are shared.
func (t *tree) isPrivate(path string) bool {
	if t.workTree != "" && t.isExcluded(path) {
		return true
	}
	name := filepath.Base(path)
	isLoaded := filepath.Dir(path) == t.root && root.IsAutoLoaded(name)
	hasValues := varFile().MatchString(name) && !isLoaded && t.workTree != ""
	return (envFile().MatchString(name) || hasValues) && !sampleFile().MatchString(name) && !t.tracked[path]
}

// isExcluded reports whether an archive_file excludes a file or a folder that git does not track. What the runtime reads
// by itself does not count: an archive of the root module's folder often excludes terraform.tfvars and the .tf files.
func (t *tree) isExcluded(path string) bool {
	if t.tracked[path] || t.trackedDirs[path] || !t.readers.Excludes(path) {
		return false
	}
	name := filepath.Base(path)
	isPlugin := subpath.Contains(filepath.Join(t.root, "terraform.d"), path)
	isRuntimes := root.IsConfig(name) || filepath.Dir(path) == t.root && root.IsRead(name) || isPlugin
	return !isRuntimes && !subpath.Contains(path, t.root)
}
