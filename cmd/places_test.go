package cmd

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// unshared has the packages in internal that serve only one program, and says why each cannot live with it.
var unshared = map[string]string{
	"internal/runtime":            bothHalves,
	"internal/proc":               bothHalves,
	"internal/files/mark":         bothHalves,
	"internal/options/invocation": bothHalves,
	"internal/text/semver":        "internal/runtime imports it",
	"internal/statesrv/...":       "the server stays in one folder: local runs embed its core, and tests elsewhere start its stores",
}

const bothHalves = "cmd/captf-runner and runner both import it, and neither may import the other's internal folder"

// programOf returns the program that a folder belongs to, or "" for the shared internal and for tests. The library counts
// as a program.
func programOf(dir string) string {
	top, below, _ := strings.Cut(dir, "/")
	name, _, _ := strings.Cut(below, "/")
	switch {
	case top == "cmd" && name != "internal":
		return name
	case top == "runner" && (name == "" || name == "internal"):
		return "captf-runner"
	case top == "runner":
		return "the library"
	}
	return ""
}

// TestPrivatePackagesLiveWithTheirProgram keeps internal for what several programs share, and below all of them.
func TestPrivatePackagesLiveWithTheirProgram(t *testing.T) {
	imports := importsOfAll(t)
	users := map[string]map[string]bool{}
	var use func(program, dir string)
	use = func(program, dir string) {
		for _, imported := range imports[dir] {
			if strings.HasPrefix(imported, "internal/") && !users[imported][program] {
				if users[imported] == nil {
					users[imported] = map[string]bool{}
				}
				users[imported][program] = true
				use(program, imported)
			}
		}
	}
	for dir := range imports {
		if program := programOf(dir); program != "" {
			use(program, dir)
		}
	}

	unused := maps.Clone(unshared)
	for dir, programs := range users {
		if slices.Contains(imports[dir], "runner/launch") {
			t.Errorf("%s imports launch, which lies above it", dir)
		}
		if len(programs) > 1 {
			continue
		}
		exception := dir
		if strings.HasPrefix(dir, "internal/statesrv/") {
			exception = "internal/statesrv/..."
		}
		if unshared[exception] == "" {
			t.Errorf("only %s uses %s: move it to that program's internal folder", slices.Collect(maps.Keys(programs))[0], dir)
		}
		delete(unused, exception)
	}
	for dir := range unused {
		t.Errorf("%s needs no exception", dir)
	}
}

// importsOfAll maps the folder of each package in cmd, runner and internal to those of ours that it imports, without its tests.
func importsOfAll(t *testing.T) map[string][]string {
	t.Helper()
	list := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, "./...", "../runner/...", "../internal/...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	imports := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		var dirs []string
		for path := range strings.FieldsSeq(line) {
			if dir, isOurs := strings.CutPrefix(path, ours+"/"); isOurs {
				dirs = append(dirs, dir)
			}
		}
		dependOn(t, "../"+dirs[0])
		imports[dirs[0]] = dirs[1:]
	}
	return imports
}
