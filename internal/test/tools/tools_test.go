package tools

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestBuildsOnceAndStatic(t *testing.T) {
	binary := Build(t, "./internal/test/tools/testdata/hello")
	out, err := exec.Command(binary).Output()
	if err != nil || string(out) != "hello\n" {
		t.Errorf("the built program printed %q, %v", out, err)
	}
	file, err := elf.Open(binary)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if libraries, err := file.ImportedLibraries(); err != nil || len(libraries) != 0 {
		t.Errorf("the binary needs %q, %v; want a static one", libraries, err)
	}
	if file.Section(".debug_info") != nil || file.Section(".symtab") != nil {
		t.Error("the binary is not stripped")
	}
	if again := Build(t, "./internal/test/tools/testdata/hello"); again != binary {
		t.Errorf("a second build went to %s, the first to %s", again, binary)
	}
}

func TestBuildErrorNamesThePackage(t *testing.T) {
	fatal := fatalOf(func(tb testing.TB) { Build(tb, "./internal/test/tools/testdata/absent") })
	if !strings.Contains(fatal, "testdata/absent") {
		t.Errorf("building what is not there said %q; want the package named", fatal)
	}
}

func TestMissingToolSaysWhatToRun(t *testing.T) {
	t.Setenv("TEST_TOOLS", t.TempDir())
	wantCommand := func(path, command string) {
		fatal := fatalOf(func(tb testing.TB) { built(tb, path) })
		if !strings.Contains(fatal, path) || !strings.HasSuffix(fatal, "; run "+command) {
			t.Errorf("the lack of %s said %q; want its name and %q", path, fatal, command)
		}
	}
	for path := range strings.FieldsSeq("mirror runtimes bin/tofu bin/terraform bin/etcd bin/kube-apiserver bin/kubectl bin/versitygw bin/image") {
		wantCommand(path, "make tools")
	}

	script, err := os.ReadFile(filepath.Join(Root(t), "scripts/tools/conda.sh"))
	if err != nil {
		t.Fatal(err)
	}
	for path := range strings.FieldsSeq(`providers aws clouds openstack oci services bin/initdb bin/postgres bin/psql bin/vault
		bin/helm bin/moto_server bin/consul bin/azurite-blob bin/node bin/conftest bin/terragrunt`) {
		name := filepath.Base(path)
		wantCommand(path, "scripts/tools/conda.sh "+name)
		if !regexp.MustCompile(`(?m)(^\t|\| )` + name + `(\)| \|)`).Match(script) {
			t.Errorf("conda.sh has no case for %s", name)
		}
	}
}

func TestRootSkipsOtherModules(t *testing.T) {
	outer := t.TempDir()
	inner := filepath.Join(outer, "scripts", "tools", "probe")
	if err := os.MkdirAll(filepath.Join(inner, "deep"), 0o755); err != nil {
		t.Fatal(err)
	}
	for dir, name := range map[string]string{outer: module, inner: module + "/scripts/tools/probe"} {
		if err := os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module "+name+"\n\ngo 1.27.0\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if root, ok := findRoot(filepath.Join(inner, "deep")); !ok || root != outer {
		t.Errorf("the root is %q, %v; want %q", root, ok, outer)
	}
	if root, ok := findRoot(filepath.Dir(outer)); ok {
		t.Errorf("outside any checkout the root is %q; want none", root)
	}
}
