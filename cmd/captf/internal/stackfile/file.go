// Package stackfile reads captf.yaml, which gives each stack of a repository its flags. It makes no requests.
//
// The file only supplies flags: [Stack.Flags] chooses those for a command, which then parses them as if they had been
// typed. Any commit can change it, so it may hold nothing that decides for the person, or reaches into their machine.
package stackfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/repo"
	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/textfile"
)

// Name is the name of the file.
const Name = relaunch.DefaultStackFile

const maxSize = 1 << 20

// File is a stack file.
type File struct {
	Path string // relative to the current folder
	// Stacks is in the order of the file, except that each stack comes after those that it reads.
	Stacks []Stack
	byName map[string]*Stack
	// Unlisted stands for any other stack, such as one that was removed from the file. It has only the default context and namespace.
	Unlisted Stack

	// These are absolute, and have no symbolic links.
	cwd, dir string
	top      string // of the repository, or dir if there is none
}

// Stack is a stack of a file, with the defaults that it does not replace.
type Stack struct {
	Name     string
	settings []entry
	file     *File
}

// entry is a key with its values.
type entry struct {
	key    string
	values []string
	line   int
	isList bool
	// hides has the lists of the same key that this one replaces, from defaults or from <<.
	hides []entry
}

// Find returns the path of the file in the current folder, or above it within its repository. It returns "" if there is
// none. A stack file that is spelled captf.yml is an error, because the command would otherwise run without its flags.
func Find() (string, error) {
	cwd, err := physical(".")
	if err != nil {
		return "", nil // without a current folder there is no file in it
	}
	for dir, top := cwd, topOf(cwd); ; dir = filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, Name)); err == nil {
			return filepath.Join(dir, Name), nil
		}
		// A file of that name may also be something else, such as a manifest.
		misspelled := filepath.Join(dir, "captf.yml")
		if looksLikeStackFile(misspelled) {
			return "", fmt.Errorf("%s is not read, because the stack file is called %s: rename it, or name it with --stack-file", misspelled, Name)
		}
		if dir == top {
			return "", nil
		}
	}
}

var stacksKey = regexp.MustCompile(`(?m)(^|[{,]\s*)["']?stacks["']?\s*:`)

func looksLikeStackFile(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	text, _ := textfile.ReadFile(path, maxSize) // an unreadable file could not serve as a stack file anyway
	return stacksKey.Match(text)
}

// topOf returns the top of the repository around dir, or dir if there is none.
func topOf(dir string) string { return cmp.Or(gittop.Of(dir), dir) }

// physical returns the absolute path without symbolic links.
func physical(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}

// Read reads the file at path. The function lookUp gives the flags that its keys stand for.
func Read(path string, lookUp LookUp) (*File, error) {
	cwd, errCwd := physical(".")
	dir, errDir := physical(filepath.Dir(path))
	if err := errors.Join(errCwd, errDir); err != nil {
		return nil, err
	}
	f := &File{cwd: cwd, dir: dir, top: cmp.Or(repo.Limit(dir, ""), dir)}
	f.Path = f.relative(filepath.Join(dir, filepath.Base(path)))
	text, err := textfile.ReadFile(f.Path, maxSize)
	if err != nil {
		return nil, err
	}
	return f, parser{f, lookUp}.parse(text)
}

// relative returns an absolute path as a person in the current folder would type it.
func (f *File) relative(path string) string {
	relative, err := filepath.Rel(f.cwd, path)
	if err != nil { // on another drive
		return path
	}
	return relative
}

// Stack returns the stack with this name, or nil.
func (f *File) Stack(name string) *Stack { return f.byName[name] }

func (f *File) setStacks(stacks []Stack) {
	f.Stacks, f.byName = stacks, map[string]*Stack{}
	for i, s := range stacks {
		f.byName[s.Name] = &stacks[i]
	}
}

// Lists reports whether the file has a stack of this name that may be in this namespace.
func (f *File) Lists(name, namespace string) bool {
	s := f.Stack(name)
	return s != nil && cmp.Or(s.Value("namespace"), namespace) == namespace
}

// Lacks returns the error for a name that is not a stack of the file.
func (f *File) Lacks(name string) error {
	var names []string
	for _, s := range f.Stacks {
		names = append(names, s.Name)
	}
	return fmt.Errorf("%s has no stack %q%s", f.Path, name, didYouMean(name, names))
}

func didYouMean(word string, known []string) string {
	near := inventory.Nearest(word, known)
	if len(near) == 0 {
		return ""
	}
	return " (did you mean " + near[0] + "?)"
}

// Value returns the value of a key as the file has it, or "" if the stack lacks the key.
func (s *Stack) Value(key string) string {
	if values := s.entry(key).values; len(values) > 0 {
		return values[0]
	}
	return ""
}

// entry returns the stack's entry for a key, or an empty one.
func (s *Stack) entry(key string) entry {
	for _, e := range s.settings {
		if e.key == key {
			return e
		}
	}
	return entry{}
}

// Has reports whether the file gives the stack this key, even with an empty value.
func (s *Stack) Has(key string) bool {
	return slices.ContainsFunc(s.settings, func(e entry) bool { return e.key == key })
}

// File returns the file that lists the stack.
func (s *Stack) File() *File { return s.file }

// resolve returns a path of the file relative to the current folder. It refuses one that leaves the repository, also
// through a symbolic link.
func (f *File) resolve(e entry, path string) (string, error) {
	named := filepath.Join(f.dir, path)
	real, err := filepath.EvalSymlinks(named)
	if errors.Is(err, fs.ErrNotExist) {
		real, err = named, nil // its flag reports that
	}
	if err != nil {
		return "", f.errorAt(e.line, "%s: %v", e.key, err)
	}
	if !f.mayName(real) {
		return "", f.errorAt(e.line, "%s: %s leads out of the repository's files", e.key, path)
	}
	return f.relative(named), nil
}

// mayName reports whether an absolute path is among the repository's files. Those of git itself may hold a login.
func (f *File) mayName(path string) bool { return repo.Holds(f.top, path) }

func (f *File) errorAt(line int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", f.Path, line, fmt.Sprintf(format, args...))
}
