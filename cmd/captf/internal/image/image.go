package image

import (
	"archive/tar"
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"

	"github.com/captf/captf-runner/runner/naming"
)

// Image is an image that was read by [Open].
type Image struct {
	OS, Arch string
	User     string
	Labels   map[string]string
	// Files has all files and directories by absolute path.
	Files map[string]File
	// dir contains copies of the module's files and of the runtime, under the same paths.
	dir string
	// loaders maps the path of a program, without links, to the ELF loader that the program asks for.
	loaders map[string]string
}

// File is a file, directory or link in an image.
type File struct {
	Mode fs.FileMode // including the type bits
	Link string      // target of a symbolic link; for a hard link the absolute path of the other name
	Size int64
	UID  int // ID of the owner
}

// Open reads an image. The ref is a reference in a registry, an archive written by docker save or
// in OCI format, or a directory with an OCI layout. Open writes the files that [Image.Check] needs
// to o.Scratch.
func Open(ctx context.Context, ref string, o Options) (*Image, error) {
	opened, err := open(ctx, ref, o)
	if err != nil {
		return nil, err
	}
	i, err := look(opened, filepath.Join(o.Scratch, "root"))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", ref, err)
	}
	if is := i.OS + "/" + i.Arch; o.Platform != "" && o.Platform != is {
		return nil, fmt.Errorf("%s is an image for %s, not for %s", ref, is, o.Platform)
	}
	return i, nil
}

// look reads the configuration and the layers. It writes the content of files to dir.
func look(opened v1.Image, dir string) (*Image, error) {
	config, err := opened.ConfigFile()
	if err != nil {
		return nil, err
	}
	i := &Image{
		OS: config.OS, Arch: config.Architecture, User: config.Config.User, Labels: config.Config.Labels,
		Files: map[string]File{}, dir: dir, loaders: map[string]string{},
	}
	if err := i.read(opened, wanted); err != nil {
		return nil, err
	}
	return i, i.readLinked(opened)
}

// read reads the files as a container would see them. It copies the content of each file for which the function want
// returns true.
func (i *Image) read(opened v1.Image, want func(name string) bool) error {
	flat := mutate.Extract(opened)
	defer flat.Close()
	for r := tar.NewReader(flat); ; {
		header, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		name := path.Clean("/" + header.Name)
		for dir := path.Dir(name); dir != "/" && i.Files[dir].Mode == 0; dir = path.Dir(dir) {
			i.Files[dir] = File{Mode: fs.ModeDir | 0o755} // a layer may omit parent directories
		}
		f := File{Mode: header.FileInfo().Mode(), Link: header.Linkname, Size: header.Size, UID: header.Uid}
		if header.Typeflag == tar.TypeLink {
			f.Link = path.Clean("/" + header.Linkname)
		}
		i.Files[name] = f
		if header.Typeflag == tar.TypeReg {
			if err := i.readFile(name, r, want(name)); err != nil {
				return err
			}
		}
	}
}

// wanted reports whether a check reads the content of this file, apart from links that lead
// elsewhere. For providers, the names and loaders are enough.
func wanted(name string) bool { return name == naming.RuntimePath || below(name, naming.ModulePath) }
