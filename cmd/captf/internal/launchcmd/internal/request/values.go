package request

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/gittop"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/naming"
)

// withValues completes the source of these inputs with the variable files that the runtime loads by itself, and with
// the values that the variables get in the end.
func (in inputs) withValues(source provenance.Source) provenance.Inputs {
	all := provenance.Inputs{Source: source, Values: map[string]string{}}
	all.Files = slices.Clone(all.Files)
	set := func(name string, content []byte) {
		all.Values[name] = string(bytes.Join(bytes.Fields(content), nil)) // a formatter changes no value
	}
	own := in.autoLoaded()
	isFirst := func(name string) bool { return strings.TrimSuffix(name, ".json") == "terraform.tfvars" }
	names := slices.Sorted(maps.Keys(own))
	for _, first := range []bool{true, false} {
		for _, name := range names {
			if isFirst(name) != first {
				continue
			}
			content, _ := textfile.Decode(name, own[name]) // the runtime reports an invalid file
			files, _ := root.VarFile{Name: name, Content: content}.Split()
			all.Files = append(all.Files, provenance.File{Name: name, Sets: slices.Sorted(maps.Keys(files))})
			for variable, file := range files {
				set(variable, file.Content)
			}
		}
	}
	for _, file := range in.VarFiles {
		if variable, single := runflag.VariableOf(file); single {
			set(variable, in.variables[file])
		}
	}
	return all
}

// autoLoaded returns the variable files of an uploaded root module that the runtime loads by itself, by their names.
func (in inputs) autoLoaded() map[string][]byte {
	name, dir, isPacked := runflag.CutArchive(in.Root)
	if !isPacked {
		files := maps.Clone(in.root)
		maps.DeleteFunc(files, func(name string, _ []byte) bool { return !root.IsAutoLoaded(name) })
		return files
	}
	var archive []byte
	for part := 0; in.root[naming.Part(name, part)] != nil; part++ {
		archive = append(archive, in.root[naming.Part(name, part)]...)
	}
	const maxLinks = 4
	return unpack(archive, maxLinks, func(entry string) bool {
		return path.Dir(entry) == path.Clean(dir) && root.IsAutoLoaded(path.Base(entry))
	})
}

// unpack returns the wanted files of an archive by their base names, and follows this many symbolic links for each. It
// leaves out what it cannot read, which the runner then reports.
func unpack(archive []byte, links int, wanted func(entry string) bool) map[string][]byte {
	plain, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil
	}
	files := map[string][]byte{}
	for entries := tar.NewReader(plain); ; {
		h, err := entries.Next()
		switch {
		case err != nil:
			return files
		case !wanted(h.Name):
		case h.Typeflag == tar.TypeReg && h.Size <= usage.MaxVarFile:
			files[path.Base(h.Name)], _ = io.ReadAll(entries)
		case h.Typeflag == tar.TypeSymlink && links > 0:
			target := path.Join(path.Dir(h.Name), h.Linkname)
			files[path.Base(h.Name)] = unpack(archive, links-1, func(entry string) bool { return entry == target })[path.Base(target)]
		}
	}
}

// lastingName returns the [provenance.File.Name] of a --var-file: a path that is the same in every clone, if it has
// one. dir is the folder of -f, or "".
func lastingName(file, dir string) string {
	info, err := os.Stat(file)
	isDevice := strings.HasPrefix(file, "/dev/") || strings.HasPrefix(file, "/proc/") // these may lead to a regular file
	base := filepath.Base(file)
	if err != nil || isDevice || !info.Mode().IsRegular() || strings.HasPrefix(base, "tmp.") { // as mktemp calls its files
		return ""
	}
	hasFolder := dir != ""
	parent, dir := realPath(filepath.Dir(file)), realPath(dir)
	top := gittop.Of(dir)
	within := func(folder string) bool { return folder != "" && subpath.Contains(realPath(folder), parent) }
	relative := func(folder string) string {
		name, _ := filepath.Rel(realPath(folder), filepath.Join(parent, base)) // cannot fail for two absolute paths
		return filepath.ToSlash(name)
	}
	temporary := []string{os.TempDir(), "/tmp", os.Getenv("RUNNER_TEMP")}
	isTemporary := func(folder string) bool { return folder != "" && realPath(folder) == parent }
	home, _ := os.UserHomeDir()
	switch {
	case within(top) && !(hasFolder && within(dir)):
		return relative(top)
	case slices.ContainsFunc(temporary, isTemporary):
		return ""
	case within(dir), !filepath.IsAbs(file):
		return relative(dir)
	case slices.ContainsFunc(temporary, within):
		return ""
	case within(home):
		return "~/" + relative(home)
	}
	return filepath.ToSlash(filepath.Join(parent, base))
}

// realPath returns the absolute path of a folder, without symbolic links if it exists.
func realPath(dir string) string {
	dir, _ = filepath.Abs(dir) // if that fails, no relative path could be read either
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		return real
	}
	return dir
}
