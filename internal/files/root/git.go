package root

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// GitAdvice is the way on for a module in which [AsksGit] has found a place.
const GitAdvice = "the answer would be empty, so give it as a variable; if none is needed, say so in that line, as in $(git describe || true)"

var (
	// gitQuestion matches a shell's substitution of a git command that needs a repository. The shell takes a failure of
	// that command as an empty answer.
	gitQuestion = lazyregexp.New("(\\$\\(|`)" + `\s*git\s+(rev-parse|rev-list|describe|log|show|branch|symbolic-ref|status|diff|ls-files)\b`)
	// otherRepository matches a program that may ask about another repository than the one around it.
	otherRepository = lazyregexp.New(`\bgit\s+(clone|init)\b|\b(cd|ssh)\s|\bworking_dir\s*=|GIT_DIR`)
	commentLine     = lazyregexp.New(`(?m)^\s*(#|//).*`)
	// lineWithFallback matches a line whose author has provided for a missing answer, with || or as in ${TAG:-latest}.
	lineWithFallback = lazyregexp.New(`.*(\|\||\$\{\w+:?[-=]).*`)
	scriptName       = lazyregexp.New(`[\w./-]+\.(sh|bash|py)\b`)
)

// AsksGit returns the file and line of an external data source or a local-exec provisioner in dir that asks git about
// the repository around it, by itself or in a script. It returns "" if there is none. It does not read files in JSON.
func AsksGit(dir string) string {
	names, _ := list(dir) // the runtime reports what cannot be read
	for _, name := range names {
		src, _ := hclfile.Read(filepath.Join(dir, name))
		body, isNative := native(src, name)
		if !isNative {
			continue
		}
		for _, block := range programsIn(body) {
			if asksGit(dir, string(block.Range().SliceBytes(src))) {
				return fmt.Sprintf("%s:%d", name, block.Range().Start.Line)
			}
		}
	}
	return ""
}

// programsIn returns the blocks that start a program.
func programsIn(body *hclsyntax.Body) (found []*hclsyntax.Block) {
	for _, block := range body.Blocks {
		if slices.Index(block.Labels, "external") == 0 && block.Type == "data" || slices.Contains(block.Labels, "local-exec") {
			found = append(found, block)
		}
		found = append(found, programsIn(block.Body)...)
	}
	return found
}

// asksGit examines the text of a block, with that of the scripts which it names.
func asksGit(dir, text string) bool {
	for _, name := range scriptName().FindAllString(text, -1) {
		script, _ := hclfile.Read(filepath.Join(dir, name)) // it may be in the image, or no file at all
		text += "\n" + string(script)
	}
	text = commentLine().ReplaceAllString(text, "")
	return !otherRepository().MatchString(text) && gitQuestion().MatchString(lineWithFallback().ReplaceAllString(text, ""))
}
