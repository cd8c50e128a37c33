package source

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/approving/planhash"
)

// isWritable reports whether the run works in a copy of a folder that the runtime alone would write into.
func (s *Source) isWritable() bool { return s.copied != nil && unix.Access(s.Root, unix.W_OK) == nil }

// WriteBack updates the files of the root module's folder that a local_file or a local_sensitive_file has rewritten in
// the run's copy, so that a script's next step does not read the old ones. It calls stored for the state only if a
// file has changed. [Source.WarnOfWritten] names the files that stay behind.
//
// It adds no file, because that might be a key, which somebody would commit. It leaves the files that the runtime loads
// by itself, because the next stack of this folder would apply this stack's values.
func (s *Source) WriteBack(ctx context.Context, stored func(context.Context) ([]tfstate.Object, error)) {
	isLocal := func(provider string) bool { return filepath.Base(provider) == "local" }
	if !s.isWritable() || !slices.ContainsFunc(s.Dir.Providers(), isLocal) {
		return
	}
	files := slices.DeleteFunc(s.copied.Rewritten(), func(file string) bool { return root.IsRead(filepath.Base(file)) })
	if len(files) == 0 {
		return
	}
	objects, err := stored(ctx)
	if err != nil {
		s.Steps.Console.Warn("no file is written back, because the state cannot be read", "error", err)
	}
	named := s.filesOf(objects)
	for _, file := range files {
		written, _ := os.Lstat(filepath.Join(s.Dir.Root, file))
		if !slices.ContainsFunc(named, func(other os.FileInfo) bool { return os.SameFile(written, other) }) {
			continue
		}
		if err := s.copied.Replace(file); err != nil {
			s.Steps.Console.Warn("a file could not be written back", "file", file, "error", err)
		}
	}
}

// filesOf returns the existing files that the objects of local_file and local_sensitive_file name.
func (s *Source) filesOf(objects []tfstate.Object) (files []os.FileInfo) {
	for _, o := range objects {
		var attributes struct{ Filename string }
		if !planhash.WritesFile(o.Address) || json.Unmarshal(o.Attributes, &attributes) != nil {
			continue
		}
		path := attributes.Filename
		if !filepath.IsAbs(path) {
			path = filepath.Join(s.Dir.Root, path)
		}
		if info, err := os.Stat(path); err == nil {
			files = append(files, info)
		}
	}
	return files
}

// WarnOfWritten warns of files that the run has written into its copy of the root module. Without the runner, Terraform
// would have written them into the original folder.
func (s *Source) WarnOfWritten() {
	if !s.isWritable() {
		return
	}
	if files := s.copied.Written(); len(files) > 0 {
		s.Steps.Console.Warn("files were written into the run's copy of the root, and not into "+s.Root+": to keep a file, give it an absolute path",
			"count", len(files), "files", strings.Join(files[:min(len(files), 10)], ", "))
	}
}
