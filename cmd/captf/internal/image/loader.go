package image

import (
	"archive/zip"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// checkLoader returns a finding if the program at name asks for a loader that the image lacks. Linux
// then answers its start with "no such file or directory".
func (i *Image) checkLoader(subject, name string) []Finding {
	real, _, _ := i.resolve(name)
	loader := i.loaders[real]
	if _, f, ok := i.resolve(loader); loader == "" || ok && f.Mode.IsRegular() {
		return nil
	}
	return []Finding{bad(subject, "%s needs the loader %s, which the image lacks: use a base with that C library, or a static build", name, loader)}
}

// checkProviderLoaders checks every provider in the mirror for the image's platform, since a Job may
// bring a root that needs more than the module does.
func (i *Image) checkProviderLoaders() (found []Finding) {
	platform := i.OS + "_" + i.Arch
	for _, name := range slices.Sorted(maps.Keys(i.tree(naming.ProvidersPath))) {
		if isProvider(name) && (path.Base(path.Dir(name)) == platform || strings.HasSuffix(name, "_"+platform+".zip")) {
			found = append(found, i.checkLoader("providers", name)...)
		}
	}
	return found
}

func isProvider(name string) bool { return strings.HasPrefix(path.Base(name), "terraform-provider-") }

// readFile records which ELF loader a file asks for, and copies its content if keep is true. The loader of every file
// is recorded, because any file may turn out to be the target of a link.
func (i *Image) readFile(name string, r io.Reader, keep bool) error {
	packed := isProvider(name) && strings.HasSuffix(name, ".zip")
	if !keep && !packed {
		i.loaders[name] = loaderOf(r)
		return nil
	}
	copied := filepath.Join(i.dir, name)
	if err := writeFile(copied, r, 0o700); err != nil {
		return err
	}
	if !keep {
		defer os.Remove(copied)
	}
	if packed {
		i.loaders[name] = loaderInZip(copied)
		return nil
	}
	file, err := os.Open(copied)
	if err != nil {
		return err
	}
	i.loaders[name] = loaderOf(file)
	return file.Close()
}

func loaderInZip(path string) string {
	archive, err := zip.OpenReader(path)
	if err != nil {
		return ""
	}
	defer archive.Close()
	for _, f := range archive.File {
		if !isProvider(f.Name) {
			continue
		}
		if r, err := f.Open(); err == nil {
			defer r.Close()
			return loaderOf(r)
		}
	}
	return ""
}

// maxPath is the longest path that Linux takes.
const maxPath = 4096

// loaderOf returns the loader that a 64-bit, little-endian ELF program asks for, and "" for anything else. It parses
// the stream itself, because debug/elf needs random access to the whole file, and a provider may have a gigabyte.
func loaderOf(r io.Reader) string {
	var header elf.Header64
	const magic = elf.ELFMAG + string(rune(elf.ELFCLASS64)) + string(rune(elf.ELFDATA2LSB))
	if binary.Read(r, binary.LittleEndian, &header) != nil || !bytes.HasPrefix(header.Ident[:], []byte(magic)) {
		return ""
	}
	at := uint64(binary.Size(header))
	readAt := func(offset uint64, into any) bool {
		if offset < at {
			return false
		}
		_, err := io.CopyN(io.Discard, r, int64(offset-at))
		at = offset + uint64(binary.Size(into))
		return err == nil && binary.Read(r, binary.LittleEndian, into) == nil
	}
	for n := range uint64(header.Phnum) {
		var segment elf.Prog64
		if !readAt(header.Phoff+n*uint64(header.Phentsize), &segment) {
			return ""
		}
		if elf.ProgType(segment.Type) == elf.PT_INTERP {
			name := make([]byte, min(segment.Filesz, maxPath))
			if !readAt(segment.Off, name) {
				return ""
			}
			name, _, _ = bytes.Cut(name, []byte{0})
			return string(name)
		}
	}
	return ""
}
