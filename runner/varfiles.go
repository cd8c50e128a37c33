package runner

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/runner/root"
)

// overridingNames returns the names under which the given files go into the root. A runtime loads
// them by itself, in their order and after the root's own. So every command sees the same values,
// although the versions disagree on which commands take -var-file, and which need it.
func overridingNames(own, given []root.VarFile) []string {
	last := "~" // the files are loaded in the order of their names
	for _, file := range own {
		last = max(last, file.Name)
	}
	names := make([]string, len(given))
	for i, file := range given {
		stem, _, _ := strings.Cut(filepath.Base(file.Name), ".") // the runtime's errors name the file
		names[i] = fmt.Sprintf("%s%04d-%s.auto%s", last, i+1, stem, file.Ext())
	}
	return names
}

// readAutoLoaded returns the variables files in dir that a runtime loads by itself.
func readAutoLoaded(dir string) ([]root.VarFile, error) {
	paths, err := listNamed(dir, "", "")
	var files []root.VarFile
	for _, path := range paths {
		if name := filepath.Base(path); root.IsAutoLoaded(name) {
			content, err := readInput(path)
			if err != nil {
				return nil, err
			}
			files = append(files, root.VarFile{Name: name, Content: content})
		}
	}
	return files, err
}

// givenVariables returns a file for each of VarFiles and Vars. A later one overrides an earlier one.
func (o Options) givenVariables(module *root.Module) ([]root.VarFile, error) {
	var all []string
	for _, path := range o.VarFiles {
		all = append(all, "@"+path)
	}
	var files []root.VarFile
	for _, arg := range append(all, o.Vars...) {
		if path, isFile := strings.CutPrefix(arg, "@"); isFile {
			content, err := readInput(path)
			if err != nil {
				return nil, usagef("--var-file: %w: %s", err, orMoreFiles(err, "name a readable file"))
			}
			files = append(files, root.VarFile{Name: path, Content: content})
			continue
		}
		file, err := module.Assign(arg)
		if err != nil {
			return nil, usagef("--var: %w", err)
		}
		files = append(files, file)
	}
	return files, nil
}

// maxInput is the maximum size in bytes of a file that is read whole. A pipe may have no end.
const maxInput = 64 << 20

// readInput reads a file once, so it may be a pipe.
func readInput(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxInput+1))
	if len(content) > maxInput {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxInput>>20)
	}
	return content, err
}
