package folder

import (
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/reach"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
)

// The digest of an upload covers only the files that can matter to a run, so that a commit to other files does not change
// it. It chooses files as a plan's hash does. But that hash also covers the plan, which the digest cannot. To make up for
// that, the digest adds the files that the configuration is known to read, and those that a downloaded module might read.
//
// A digest has the form HASH:FOLDER. If FOLDER is not empty, the hash also covers all files that git tracks there.

// Matches reports whether the root module in dir would still get this [Upload.Digest]. It packs nothing, and leaves out
// the checks of [Options.Pack].
func (c *Cache) Matches(dir string, o Options, digest string) (bool, error) {
	t, err := c.gatherNeeds(dir, o)
	if err != nil {
		return false, err
	}
	// Only packing shows how much of the repository fits into the upload, so take that folder from the given digest.
	if _, around, _ := strings.Cut(digest, ":"); around != "" {
		t.around = filepath.Join(t.root, around)
	}
	now, err := t.digest(o)
	return now == digest, err
}

func (t *tree) digest(o Options) (string, error) {
	readsAnything, err := t.mayReadAnything()
	if err != nil {
		return "", err
	}
	sum, matters := sha256.New(), t.mattering(o)
	for _, path := range slices.Sorted(maps.Keys(t.needed)) {
		if t.needed[path].IsDir() || !readsAnything && !matters(path) {
			continue
		}
		content, err := t.cache.contents.get(path, func() (string, error) { return digestOfFile(path) })
		if err != nil {
			return "", err
		}
		fmt.Fprintf(sum, "%q %s\n", within(t.root, path), content)
	}
	if t.usage.Name {
		fmt.Fprintf(sum, "name %q\n", o.Name)
	}
	around := ""
	if readsAnything && t.around != "" {
		around = within(t.root, t.around)
		all, err := t.cache.surroundings.get([2]string{t.workTree, t.around}, t.digestOfTracked)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(sum, "at %q in %s\n", within(t.around, t.root), all)
	}
	return fmt.Sprintf("%x:%s", sum.Sum(nil), around), nil
}

// mayReadAnything reports whether a run might read any file, because the configuration does not show which ones it reads.
func (t *tree) mayReadAnything() (bool, error) {
	isAround := func(path string) bool { return path != t.root && subpath.Contains(path, t.root) }
	if t.usage.MayReadAnywhere() || slices.ContainsFunc(slices.Concat(t.usage.Values, t.usage.Handed), isAround) {
		return true, nil
	}
	for module := range t.modules {
		if unbounded, err := reach.Unbounded(module, t.root); unbounded || err != nil {
			return true, err
		}
	}
	return false, nil
}

// mattering returns a function that reports whether a run might read a file of t.needed. Not all of them matter,
// because a module's folder is uploaded whole, with its README, the variable files of other environments, and the root
// modules below it.
func (t *tree) mattering(o Options) func(path string) bool {
	named := slices.Concat(t.exempt, t.usage.Handed, []string{filepath.Join(t.root, "terraform.d")})
	otherRoots := map[string]bool{}
	var values []byte
	for _, file := range o.Variables {
		values = append(values, file.Content...)
	}
	for path, e := range t.needed {
		dir, name := filepath.Dir(path), filepath.Base(path)
		if e.target != "" { // the configuration may name only the link, so its target counts too
			named = append(named, path, e.target)
		}
		if root.IsConfig(name) && !t.modules[dir] {
			otherRoots[dir] = true
		}
		if dir == t.root && root.IsAutoLoaded(name) {
			content, _ := os.ReadFile(path) // digestOfFile reports the error later
			values = append(values, content...)
		}
	}
	mentioned, unread := reach.MentionsIn(maps.Keys(t.modules), values)
	return func(path string) bool {
		name := filepath.Base(path)
		holds := func(dir string) bool { return subpath.Contains(dir, path) }
		if unread != nil || t.readers.LeadsTo(path) || slices.ContainsFunc(named, holds) {
			return true
		}
		isInModule := false
		isOfNoModule := filepath.Ext(name) == ".md" || varFile().MatchString(name)
		for below, dir := path, filepath.Dir(path); below != dir; below, dir = dir, filepath.Dir(dir) {
			switch {
			case !t.modules[dir]:
				isOfNoModule = isOfNoModule || otherRoots[dir] && !isInModule
			case below != path && mentioned.Folder(filepath.Base(below)):
				return true
			case below == path && (root.IsConfig(name) || dir == t.root && root.IsRead(name) || mentioned.File(name)):
				return true
			default:
				isInModule = true
			}
		}
		// The text of a downloaded module is not known here, and it might read files below path.root.
		return !isInModule || t.usage.Remote && !isOfNoModule
	}
}

// digestOfTracked returns a digest of all that git tracks in t.around.
func (t *tree) digestOfTracked() (string, error) {
	sum := sha256.New()
	for _, path := range slices.Sorted(maps.Keys(t.tracked)) {
		if !subpath.Contains(t.around, path) {
			continue
		}
		content, err := digestOfFile(path)
		if err != nil && !os.IsNotExist(err) { // a tracked file may have been deleted
			return "", err
		}
		if content != "" {
			fmt.Fprintf(sum, "%q %s\n", within(t.around, path), content)
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

// digestOfFile describes a file or a link by what is the same in every clone. It returns "" for anything else.
func digestOfFile(path string) (string, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return "", err
	}
	if target, err := os.Readlink(path); err == nil {
		return fmt.Sprintf("link %q", target), nil
	}
	if !info.Mode().IsRegular() {
		return "", nil
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	isExecutable := info.Mode()&0o100 != 0
	return fmt.Sprintf("%x %t", sum.Sum(nil), isExecutable), err
}
