package image

import (
	"archive/zip"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"io"
	"maps"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
)

const musl = "/lib/ld-musl.so.1"

// dynamic returns the headers of a program that asks for a loader, whose name lies far behind them.
func dynamic(loader string) string {
	header := elf.Header64{Phoff: 64, Phentsize: 56, Phnum: 2}
	copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01")
	segments := []elf.Prog64{{Type: uint32(elf.PT_PHDR)}, {Type: uint32(elf.PT_INTERP), Off: 5000, Filesz: uint64(len(loader) + 1)}}
	program := make([]byte, 5000)
	n, _ := binary.Encode(program, binary.LittleEndian, header)
	_, _ = binary.Encode(program[n:], binary.LittleEndian, segments)
	return string(program) + loader + "\x00"
}

func TestMissingLoader(t *testing.T) {
	program := entry{mode: 0o755, text: dynamic(musl)}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	w, _ := archive.Create("terraform-provider-other")
	_, _ = io.WriteString(w, program.text)
	_ = archive.Close()
	const other = "captf/providers/example.test/captf/other/"
	for name, files := range map[string]map[string]entry{
		"runtime":         {"captf/runtime": program},
		"linked runtime":  {"captf/runtime": {link: "/bin/tofu"}, "bin/tofu": program},
		"provider":        {mirrored("0.1.0") + "x": program},
		"linked provider": {mirrored("0.1.0") + "x": {link: "/opt/p"}, "opt/p": program},
		"packed provider": {other + "terraform-provider-other_1.0.0_linux_" + runtime.GOARCH + ".zip": {mode: 0o644, text: packed.String()}},
	} {
		c := complete()
		c.files[other+"1.0.0/linux_mips/terraform-provider-other"] = entry{mode: 0o755, text: dynamic("/lib/mips")}
		maps.Copy(c.files, files)
		c.files["lib"] = entry{link: "usr/lib"}
		var errors []string
		for _, f := range looked(t, c).Check(t.Context(), false) {
			if f.Level == Bad {
				errors = append(errors, f.Message)
			}
		}
		if len(errors) != 1 || !strings.Contains(errors[0], "needs the loader "+musl) {
			t.Errorf("%s: %q", name, errors)
		}
		c.files["usr"+musl] = entry{mode: 0o755}
		if found := looked(t, c).Check(t.Context(), false); Failed(found) {
			t.Errorf("%s, with the loader: %v", name, found)
		}
	}
}

func TestLoaderOfDamagedProgram(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		program := []byte(dynamic(musl))
		if got := loaderOf(bytes.NewReader(program[:random.IntN(len(program))])); got != "" {
			t.Fatalf("a cut program has the loader %q", got)
		}
		program[random.IntN(176)] = byte(random.Int())
		if got := loaderOf(bytes.NewReader(program)); !bytes.Contains(program, []byte(got)) {
			t.Fatalf("the loader %q is not in the program", got)
		}
	}
}
