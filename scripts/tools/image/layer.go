package main

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// layer is what one COPY adds. Its entries have a fixed order and no timestamps.
type layer struct {
	context  string
	uid, gid int
	archive  bytes.Buffer
	w        *tar.Writer     // writes to archive
	has      map[string]bool // the absolute paths of the entries
}

func newLayer(context string) *layer {
	l := &layer{context: context, has: map[string]bool{"/": true}}
	l.w = tar.NewWriter(&l.archive)
	return l
}

// own parses the UID:GID of --chown.
func (l *layer) own(chown string) (err error) {
	if chown == "" {
		return nil
	}
	user, group, ok := strings.Cut(chown, ":")
	if !ok {
		group = user
	}
	if l.uid, err = strconv.Atoi(user); err == nil {
		l.gid, err = strconv.Atoi(group)
	}
	if err != nil {
		return fmt.Errorf("--chown=%s: give numbers: %w", chown, err)
	}
	return nil
}

// add copies a file to dest, or the contents of a directory into it.
func (l *layer) add(source, dest string, several bool) error {
	if strings.ContainsAny(source, "*?[") {
		return fmt.Errorf("%s: a pattern needs docker build", source)
	}
	from, err := filepath.EvalSymlinks(filepath.Join(l.context, filepath.Clean("/"+source)))
	if err != nil {
		return err
	}
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !path.IsAbs(dest) {
		return fmt.Errorf("%s: give an absolute destination", dest)
	}
	if !info.IsDir() && (several || strings.HasSuffix(dest, "/")) {
		dest = path.Join(dest, path.Base(source))
	}
	if err := l.parents(path.Clean(dest)); err != nil {
		return err
	}
	return filepath.Walk(from, func(file string, info fs.FileInfo, err error) error {
		rel, _ := filepath.Rel(from, file) // cannot fail: the walk starts at from
		name := path.Join(dest, rel)
		if err != nil || name == "/" {
			return err
		}
		l.has[name] = true
		return l.write(name[1:], file, info)
	})
}

func (l *layer) build() (v1.Layer, error) {
	if err := l.w.Close(); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(l.archive.Bytes())), nil
	}, tarball.WithCompressedCaching, tarball.WithMediaType(types.OCILayer))
}

// parents writes the directories above an absolute path, which COPY creates implicitly. They belong to root.
func (l *layer) parents(name string) error {
	dir := path.Dir(name)
	if l.has[dir] {
		return nil
	}
	l.has[dir] = true
	if err := l.parents(dir); err != nil {
		return err
	}
	return l.w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir[1:] + "/", Mode: 0o755, Format: tar.FormatPAX})
}

// write adds a directory, a regular file or a symbolic link under this name.
func (l *layer) write(name, file string, info fs.FileInfo) error {
	link, _ := os.Readlink(file) // empty unless it is a link
	header, err := tar.FileInfoHeader(info, link)
	if err != nil {
		return err
	}
	clean := tar.Header{Typeflag: header.Typeflag, Name: name, Linkname: link, Size: header.Size,
		Mode: header.Mode, Uid: l.uid, Gid: l.gid, Format: tar.FormatPAX}
	if info.IsDir() {
		clean.Name += "/"
	}
	if err := l.w.WriteHeader(&clean); err != nil || header.Typeflag != tar.TypeReg {
		return err
	}
	in, err := os.Open(file)
	if err != nil {
		return err
	}
	defer in.Close()
	_, err = io.Copy(l.w, in)
	return err
}
