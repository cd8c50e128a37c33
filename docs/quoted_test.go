// Package docs holds the documentation. Its tests have every piece of Go in it compile, and run where it can.
package docs

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// TestGoIsQuoted wants every Go block of the documentation to stand in a test or an example, line by line: so it
// compiles, and what it uses is what there is.
func TestGoIsQuoted(t *testing.T) {
	root := tools.Root(t)
	var tests []string
	for _, dir := range []string{"docs", "runner", "examples"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, "_test.go") || dir == "examples" && strings.HasSuffix(path, ".go") {
				tests = append(tests, lines(t, path))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	guides, _ := filepath.Glob("*.md") // the patterns are valid
	references, _ := filepath.Glob("reference/*.md")
	found := 0
	for _, page := range slices.Concat(guides, references, []string{"../README.md"}) {
		for _, block := range blocks(lines(t, page), "go") {
			found++
			if !contains(tests, block) {
				t.Errorf("%s: no test has this:\n%s", filepath.Base(page), block)
			}
		}
	}
	if found == 0 {
		t.Error("no Go was found")
	}
}

// TestExamplesAreQuoted wants the first manifest or module of a page to be from the example that the cluster's tests run.
func TestExamplesAreQuoted(t *testing.T) {
	for _, c := range []struct{ page, language, example string }{
		{"../README.md", "yaml", "deploy/examples/apply.yaml"},
		{"../README.md", "yaml", "examples/stacks/captf.yaml"},
		{"job.md", "yaml", "deploy/examples/apply.yaml"},
		{"controller.md", "yaml", "examples/controller/hello.yaml"},
		{"tutorial.md", "hcl", "examples/tutorial/main.tf"},
		{"tutorial.md", "yaml", "examples/captf.yaml"},
		{"launch.md", "yaml", "examples/environments/captf.yaml"},
		{"modules.md", "hcl", "examples/modules/envs/prod/main.tf"},
	} {
		quoted := blocks(lines(t, c.page), c.language)
		quoted = slices.DeleteFunc(quoted, func(block string) bool { return strings.Contains(block, "wrap, --, terragrunt") }) // e2e/wrap runs that command
		isStackFile := filepath.Base(c.example) == "captf.yaml"
		quoted = slices.DeleteFunc(quoted, func(block string) bool { return strings.Contains(block, "stacks:") != isStackFile })
		if len(quoted) == 0 || !strings.Contains(lines(t, "../"+c.example), quoted[0]) {
			t.Errorf("%s does not begin with a part of %s", c.page, c.example)
		}
	}
}

// TestErrorsAreQuoted wants each error that a person may search the page for to be one that a program prints.
func TestErrorsAreQuoted(t *testing.T) {
	var code strings.Builder
	eachSource(t, func(_, text string) { code.WriteString(text) })
	found := 0
	for line := range strings.Lines(lines(t, "troubleshooting.md")) {
		message, isQuoted := strings.CutPrefix(strings.TrimSpace(line), "> ")
		if !isQuoted {
			continue
		}
		found++
		if !strings.Contains(code.String(), message) {
			t.Errorf("no source has %q", message)
		}
	}
	if found == 0 {
		t.Error("no error was found")
	}
}

// TestExamplesStandAlone wants examples that a reader can copy: nothing in their files is out of reach.
func TestExamplesStandAlone(t *testing.T) {
	root := tools.Root(t)
	found := 0
	err := filepath.WalkDir(filepath.Join(root, "runner"), func(path string, _ fs.DirEntry, err error) error {
		if !strings.HasSuffix(path, "example_test.go") {
			return err
		}
		found++
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			if strings.Contains(spec.Path.Value, "/internal/") || !strings.HasSuffix(file.Name.Name, "_test") {
				t.Errorf("%s, package %s, imports %s", path, file.Name, spec.Path.Value)
			}
		}
		return nil
	})
	if err != nil || found == 0 {
		t.Errorf("%d examples, error %v", found, err)
	}
}

// lines is a file without indentation.
func lines(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for line := range strings.Lines(string(text)) {
		fmt.Fprintln(&b, strings.TrimSpace(line))
	}
	return b.String()
}

// blocks are the blocks of a page in one language.
func blocks(page, language string) (all []string) {
	for _, rest := range strings.Split(page, "```"+language+"\n")[1:] {
		block, _, _ := strings.Cut(rest, "```\n")
		all = append(all, block)
	}
	return all
}

func contains(tests []string, block string) bool {
	for _, text := range tests {
		if strings.Contains(text, "\n"+block) {
			return true
		}
	}
	return false
}
