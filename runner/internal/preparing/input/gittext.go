package input

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// This file searches the text of a program for questions to git, where a run cannot watch the program in time.

// gitOptions matches the word git and what may stand between it and its command.
const gitOptions = `\bgit((?:\s+(?:-[Cc]\s+(?:"(?:\$\([^)]*\)|[^"])*"|\$\([^)]*\)\S*|\S+)|--[\w-]+(?:=\S+)?))*)\s+`

var (
	// gitQuestion matches a shell's substitution of a git command that needs a repository. The shell takes a failure of
	// that command as an empty answer. The groups are a default such as ${TAG:- around it, and git's own options.
	gitQuestion = lazyregexp.New(`(\$\{\w+:?[-=]"?)?(?:\$\(|` + "`" + `)\s*(?:cd\s[^\n;&|]*(?:&&|;)\s*)?` + gitOptions +
		`(?:rev-parse|rev-list|describe|log|show|branch|tag|symbolic-ref|for-each-ref|name-rev|status|diff|ls-files|ls-tree|remote|config\s[^\n)]*\bremote)\b`)
	// otherRepository matches the text up to a question's command, if that is about another repository than the one
	// around the root: one that the program has made, one at an absolute path, or one on another machine.
	otherRepository = lazyregexp.New(gitOptions + `(clone|init)\b|(\bcd|\s-C)\s+["']?[/~]|GIT_DIR=|--git-dir|\bssh\s.*(<<|'[^'\n]*$|\\\$\([^\n]*$)`)
	// byFolder matches a question from its command on, if the answer depends on the folder in which it is asked.
	byFolder     = lazyregexp.New(`^ls-(files|tree)\b|^[^\n)|;&` + "`" + `]*(\s--\s+["']?[\w.]|[\s:]["']?\.\.?(/|["'\s)]|$)|--show-prefix)`)
	commentLine  = lazyregexp.New(`(?m)^\s*#.*`)
	inAssignment = lazyregexp.New(`(^|[;&{]|\b(then|else|do)\s)\s*\w+=\S*\$\([^;&]*(&&[^;&]*)?$`)
	wordGit      = lazyregexp.New(`\bgit\b`)
	pathWord     = lazyregexp.New(`[\w./-]+`)
	scriptName   = lazyregexp.New(`\.(sh|bash|py|rb|pl|[cm]?js|ts)$|(^|/)Makefile$`)
)

// textOf returns a command's line, followed by the scripts that it names, and by those that they name.
func textOf(c usage.Command, rootDir string) string {
	type script struct{ text, dir string }
	scripts, seen := []script{{c.Text, c.Module}}, map[string]bool{}
	if program, err := exec.LookPath(pathWord().FindString(c.Text)); err == nil {
		scripts = append(scripts, script{scriptAt(program), filepath.Dir(program)})
	}
	var all strings.Builder
	for i := 0; i < len(scripts); i++ {
		text := commentLine().ReplaceAllString(strings.ReplaceAll(scripts[i].text, "\r\n", "\n"), "")
		all.WriteString(strings.ReplaceAll(text, "\\\n", " ") + "\n")
		for _, word := range pathWord().FindAllString(text, -1) {
			if word == "make" {
				word = "Makefile"
			}
			for _, dir := range []string{c.Dir, rootDir, scripts[i].dir, "/"} {
				path := filepath.Join(dir, word)
				if seen[path] {
					continue
				}
				seen[path] = true
				if text := scriptAt(path); text != "" {
					scripts = append(scripts, script{text, filepath.Dir(path)})
				}
			}
		}
	}
	return all.String()
}

// scriptAt returns the text of a script, and "" for anything else.
func scriptAt(path string) string {
	info, err := os.Stat(path)
	if err != nil || info.Size() > hclfile.MaxSize {
		return ""
	}
	text, _ := hclfile.Read(path)
	if !scriptName().MatchString(path) && !bytes.HasPrefix(text, []byte("#!")) {
		return ""
	}
	return string(text)
}

// asksGit reports whether a shell would take an empty answer from git about the repository around its folder.
func asksGit(text string) bool { return len(questions(text)) > 0 }

// asksByFolder is [asksGit] for the questions that name a relative path, or list the current folder. A program that
// has looked for the top of the repository may have gone there.
func asksByFolder(text string) bool {
	return slices.ContainsFunc(questions(text), func(at int) bool {
		return byFolder().MatchString(strings.TrimLeft(text[at:], " \t")) && !strings.Contains(text[:at], "--show-toplevel")
	})
}

// questions returns the index at which the command of each question begins.
func questions(text string) (all []int) {
	for _, at := range gitQuestion().FindAllStringSubmatchIndex(text, -1) {
		isDefault := at[2] >= 0 // whether the variable is set shows only when the program runs
		if !isDefault && !hasFallback(text, at[1]) && !otherRepository().MatchString(text[:at[5]]) {
			all = append(all, at[5])
		}
	}
	return all
}

// mayFail reports whether a text has this command of git, in any language, and a fallback for each use of it.
func mayFail(text, command string) bool {
	uses := useOf(command).FindAllStringIndex(text, -1)
	return len(uses) > 0 && !slices.ContainsFunc(uses, func(at []int) bool { return !hasFallback(text, at[1]) })
}

func useOf(command string) *regexp.Regexp {
	return regexp.MustCompile(`\bgit\b[^\n|;&]*?[\s"']` + regexp.QuoteMeta(command) + `\b`)
}

// hasFallback reports whether a shell's command, which goes on at this index of a text, has a || that catches its
// failure. One in a later substitution or in a comment does not. Only a plain assignment passes on the failure of a
// substitution to a || outside it.
func hasFallback(text string, at int) bool {
	depth, rest := 0, text[at:]
	line := text[strings.LastIndexByte(text[:at], '\n')+1 : at]
	for i := 0; i < len(rest) && rest[i] != '\n' && (rest[i] != ';' || depth > 0); i++ {
		switch {
		case rest[i] == '(':
			depth++
		case strings.HasPrefix(rest[i:], " #"), rest[i] == ')' && depth == 0 && !inAssignment().MatchString(line):
			return false
		case rest[i] == ')':
			depth = max(0, depth-1)
		case depth == 0 && strings.HasPrefix(rest[i:], "||"):
			return true
		}
	}
	return false
}
