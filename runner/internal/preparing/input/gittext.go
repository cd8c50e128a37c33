package input

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// This file searches the text of a program for questions to git, where a run cannot watch the program in time.

// gitCall is one place in a program's text that starts git.
type gitCall struct {
	args []string // after the word git; an unknown part is written as $_
	// isSubstituted is true if a shell takes the output as a value, and so takes a failure as an empty answer.
	isSubstituted bool
	// isForeseen is true if the program handles a failure of the call, or makes the call only inside a repository.
	isForeseen bool
	// isElsewhere is true if the call is about another repository than the one around the root: one that the program
	// has made, or one at an absolute path.
	isElsewhere bool
	// followsTop is true if the program has looked for the top of the repository before, and may have gone there.
	followsTop bool
}

// gitCalls has the calls of one or more programs.
type gitCalls []gitCall

// questionCommands are the commands of git whose output says something about a repository.
var questionCommands = strings.Fields("rev-parse rev-list describe log show branch tag symbolic-ref for-each-ref name-rev status diff ls-files ls-tree remote config")

// command returns the command of git, such as describe, or "" if the call needs no repository around the root.
func (c gitCall) command() string { return questionIn(c.args, "") }

// isQuestion reports whether the call asks about the repository around its folder, and a shell would take its failure
// as an empty answer.
func (c gitCall) isQuestion() bool {
	return c.isSubstituted && !c.isForeseen && !c.isElsewhere && slices.Contains(questionCommands, c.command())
}

// byFolder matches a question from its command on, if the answer depends on the folder in which it is asked.
var byFolder = lazyregexp.New(`^ls-(files|tree)\b| -- [\w.]|[ :]\.\.?(/| |$)|--show-prefix`)

// isQuestionByFolder is [gitCall.isQuestion] for a call that names a relative path, or lists the current folder.
func (c gitCall) isQuestionByFolder() bool {
	return c.isQuestion() && !c.followsTop && byFolder().MatchString(strings.Join(c.args[slices.Index(c.args, c.command()):], " "))
}

// of returns the calls of one command of git.
func (all gitCalls) of(command string) gitCalls {
	return slices.DeleteFunc(slices.Clone(all), func(c gitCall) bool { return c.command() != command })
}

// mayFail reports whether there are calls, and the failure of each is foreseen.
func (all gitCalls) mayFail() bool {
	return len(all) > 0 && !slices.ContainsFunc(all, func(c gitCall) bool { return !c.isForeseen })
}

// gitSearch reads a command's line, the scripts that it names, and those that they name.
type gitSearch struct {
	dirs []string // in which the name of a script is looked up, besides the folder of the script that has the name
	seen map[scriptVisit]bool

	calls        gitCalls
	mentionsGit  bool     // the word is anywhere in those texts
	repositories []string // the folders in which the scripts create a repository
	knowsTop     bool
}

// scriptVisit is a script together with the way in which it is started.
type scriptVisit struct {
	path string
	from shellState
}

var (
	wordGit     = lazyregexp.New(`\bgit\b`)
	pathWord    = lazyregexp.New(`[\w./-]+`)
	scriptName  = lazyregexp.New(`\.(sh|bash|py|rb|pl|[cm]?js|ts)$|(^|/)Makefile$`)
	shellName   = lazyregexp.New(`\.(ba)?sh$`)
	shellHeader = lazyregexp.New(`^#!.*\b(a|ba|da|k|z)?sh\b`)
	// shellProgram matches the start of a data source's program whose next argument is a script. The text has no quotes
	// around that argument.
	shellProgram = lazyregexp.New(`^\S*sh( -\w+| pipefail)* -\w*c `)
)

func searchGit(c usage.Command, rootDir string) *gitSearch {
	s := &gitSearch{dirs: []string{c.Dir, rootDir, "/"}, seen: map[scriptVisit]bool{}}
	if program, err := exec.LookPath(pathWord().FindString(c.Text)); err == nil {
		s.readFile(program, shellState{})
	}
	var shell string
	if c.IsData {
		shell = shellProgram().FindString(c.Text)
	}
	s.readShell(c.Text[len(shell):], shellState{dir: c.Module, hasPipefail: strings.Contains(shell, "pipefail")})
	return s
}

// readNamed reads each script that some text names.
func (s *gitSearch) readNamed(text string, from shellState) {
	for _, word := range pathWord().FindAllString(text, -1) {
		if word == "make" {
			word = "Makefile"
		}
		for _, dir := range append(slices.Clip(s.dirs), from.dir) {
			s.readFile(filepath.Join(dir, word), from)
		}
	}
}

func (s *gitSearch) readFile(path string, from shellState) {
	from.dir = filepath.Dir(path)
	if !s.visit(path, from) {
		return
	}
	text := scriptAt(path)
	switch {
	case shellName().MatchString(path) || shellHeader().MatchString(text):
		s.readShell(text, from)
	case filepath.Base(path) == "Makefile":
		s.readEmbedded(strings.ReplaceAll(text, "\\\n", " "), recipe(), asShell, from)
	default:
		s.readEmbedded(text, quoted(), func(literal string) string { return literal[1 : len(literal)-1] }, from)
	}
}

// visit reports whether a script has yet to be read for this way of starting it. It leaves the name of the current
// folder out, or a script that changes its folder and starts itself would be read for ever.
func (s *gitSearch) visit(script string, from shellState) bool {
	from.cwd = strconv.FormatBool(s.isElsewhere(from.cwd))
	isNew := !s.seen[scriptVisit{script, from}]
	s.seen[scriptVisit{script, from}] = true
	return isNew
}

var (
	// recipe matches a line that make gives to a shell. ofMake matches make's own syntax in such a line.
	recipe = lazyregexp.New(`(?m)^\t.*`)
	ofMake = lazyregexp.New(`^\t[@+-]*|\$(\$)|\$[({][^)}]*[)}]`)
	// quoted matches a string in another language that has a command line of git.
	quoted = lazyregexp.New(`"[^"\n]*\bgit [^"\n]*"|'[^'\n]*\bgit [^'\n]*'`)
)

func asShell(line string) string { return ofMake().ReplaceAllString(line, "$1") }

// readEmbedded reads a text in another language, of which the parts that match a pattern are for a shell.
func (s *gitSearch) readEmbedded(text string, part *regexp.Regexp, script func(string) string, from shellState) {
	text = commentLine().ReplaceAllString(text, "")
	for _, found := range part.FindAllString(text, -1) {
		s.readShell(script(found), from)
	}
	s.readUnparsed(part.ReplaceAllString(text, ""), from.dir)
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

var (
	// unparsedCall matches the word git in any language. The groups are the start of a shell's substitution before it,
	// and its arguments.
	unparsedCall = lazyregexp.New(`((?:\$\(|\x60)\s*(?:[^\n()\x60]*[;&]\s*|\w+=\S*\s+)*)?\bgit\b([^\n|;&$\x60]*)`)
	unparsedWord = lazyregexp.New(`[^\s"',()\[\]]+`)
	commentLine  = lazyregexp.New(`(?m)^\s*#.*`)
)

// readUnparsed is for another language, and for a shell's script that does not parse. Nothing is known about the
// surroundings of a call there, so none is foreseen or elsewhere.
func (s *gitSearch) readUnparsed(text, dir string) {
	text = commentLine().ReplaceAllString(text, "")
	s.mentionsGit = s.mentionsGit || wordGit().MatchString(text)
	for _, match := range unparsedCall().FindAllStringSubmatch(text, -1) {
		s.calls = append(s.calls, gitCall{args: unparsedWord().FindAllString(match[2], -1), isSubstituted: match[1] != ""})
	}
	s.readNamed(text, shellState{dir: dir})
}
