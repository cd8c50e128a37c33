package input

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// This file walks a shell script in the order in which it runs, to learn where each call of git runs, and what the
// script does if that call fails.

// handling is what becomes of the failure of a statement.
type handling int

const (
	unhandled handling = iota
	handled            // an if or a || reacts to the failure
	ignored            // || true says that no answer is needed
)

// shellState is what is known at one point of a script. A subshell and a branch get a copy.
type shellState struct {
	dir           string // the folder of the script
	isSubstituted bool   // the output becomes a value
	isGuarded     bool   // the script gets here only if git has answered, or if it needs a default such as ${TAG:-…}
	cwd           string // the current folder, relative to the one in which the program starts, which is ""
	hasGitDir     bool   // GIT_DIR names a repository
	hasPipefail   bool
}

func (s *gitSearch) readShell(text string, at shellState) {
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		s.readUnparsed(text, at.dir)
		return
	}
	s.list(file.Stmts, &at, unhandled)
}

// list reads statements that follow each other. Only the last one passes its failure on.
func (s *gitSearch) list(all []*syntax.Stmt, at *shellState, h handling) {
	for i, stmt := range all {
		if i == len(all)-1 {
			s.statement(stmt, at, h)
		} else {
			s.statement(stmt, at, unhandled)
		}
	}
}

// branch reads statements that might not run. To be safe, a cd among them counts only if it ends in the repository
// around the root, and not if it ends in another one.
func (s *gitSearch) branch(all []*syntax.Stmt, at *shellState, h handling, isGuarded bool) {
	inner := *at
	inner.isGuarded = inner.isGuarded || isGuarded
	s.list(all, &inner, h)
	if !s.isElsewhere(inner.cwd) {
		at.cwd = inner.cwd
	}
}

func (s *gitSearch) statement(stmt *syntax.Stmt, at *shellState, h handling) {
	for _, redirect := range stmt.Redirs {
		s.expand(redirect, at, unhandled)
		if call, isCall := stmt.Cmd.(*syntax.CallExpr); isCall && redirect.Hdoc != nil {
			s.handOver(spellAll(call.Args), spell(redirect.Hdoc), *at)
		}
	}
	switch c := stmt.Cmd.(type) {
	case nil:
	case *syntax.CallExpr:
		s.call(c, at, h)
	case *syntax.BinaryCmd:
		s.binary(c, at, h)
	case *syntax.Block:
		s.list(c.Stmts, at, h)
	case *syntax.Subshell:
		s.list(c.Stmts, new(*at), h)
	case *syntax.IfClause:
		s.condition(c, at, h)
	case *syntax.DeclClause: // such as export, which hides the failure of a substitution
		s.expand(c, at, unhandled)
		at.hasGitDir = at.hasGitDir || setsGitDir(c.Args)
	default:
		s.expand(c, at, unhandled)
	}
}

func (s *gitSearch) binary(c *syntax.BinaryCmd, at *shellState, h handling) {
	switch c.Op {
	case syntax.AndStmt:
		s.statement(c.X, at, h)
		if isTest(c.X) || needsRepository(c.X) {
			s.branch([]*syntax.Stmt{c.Y}, at, h, needsRepository(c.X))
		} else { // a step such as mkdir, which is meant to succeed
			s.statement(c.Y, at, h)
		}
	case syntax.OrStmt:
		s.statement(c.X, at, handlingBy(c.Y, at.isSubstituted, h))
		s.branch([]*syntax.Stmt{c.Y}, at, h, false)
	default: // a pipeline has the exit code of its last command
		ofFirst := h
		if h == handled && !at.hasPipefail {
			ofFirst = unhandled
		}
		s.statement(c.X, new(*at), ofFirst)
		s.statement(c.Y, new(*at), h)
	}
}

func isTest(stmt *syntax.Stmt) bool {
	if call, isCall := stmt.Cmd.(*syntax.CallExpr); isCall {
		words := spellAll(call.Args)
		return programOf(words) == "[" || programOf(words) == "test"
	}
	_, isTest := stmt.Cmd.(*syntax.TestClause)
	return isTest
}

// handlingBy returns what the statement after a || makes of a failure. Within a substitution, exit ends only the
// substitution, and leaves the failure to whatever handles the whole substitution.
func handlingBy(fallback *syntax.Stmt, isSubstituted bool, outer handling) handling {
	switch c := fallback.Cmd.(type) {
	case *syntax.Block:
		if len(c.Stmts) > 0 {
			return handlingBy(c.Stmts[len(c.Stmts)-1], isSubstituted, outer)
		}
	case *syntax.CallExpr:
		switch program := programOf(spellAll(c.Args)); {
		case program == "true", program == ":":
			return ignored
		case isSubstituted && slices.Contains([]string{"exit", "return", "false"}, program):
			return outer
		}
	}
	return handled
}

func (s *gitSearch) condition(c *syntax.IfClause, at *shellState, h handling) {
	s.list(c.Cond, at, handled)
	var guardsThen, guardsElse bool
	if len(c.Cond) > 0 { // an else has none
		last := *c.Cond[len(c.Cond)-1]
		isNegated := last.Negated
		last.Negated = false
		guardsThen, guardsElse = needsRepository(&last) && !isNegated, needsRepository(&last) && isNegated
	}
	s.branch(c.Then, at, h, guardsThen)
	if c.Else != nil {
		s.branch([]*syntax.Stmt{{Cmd: c.Else}}, at, h, guardsElse)
	}
}

// needsRepository reports whether a statement succeeds only if git finds the repository around the current folder.
func needsRepository(stmt *syntax.Stmt) bool {
	if stmt.Negated || stmt.Background {
		return false
	}
	switch c := stmt.Cmd.(type) {
	case *syntax.BinaryCmd:
		return c.Op == syntax.AndStmt && (needsRepository(c.X) || needsRepository(c.Y))
	case *syntax.CallExpr:
		args, isGit := gitArguments(spellAll(c.Args))
		return isGit && slices.Contains(questionCommands, gitCall{args: args}.command())
	}
	return false
}

// expand reads the substitutions and the statements within a node. h is for the last of those substitutions.
func (s *gitSearch) expand(node syntax.Node, at *shellState, h handling) {
	substituted := *at
	substituted.isSubstituted = true
	syntax.Walk(node, func(inner syntax.Node) bool {
		switch n := inner.(type) {
		case *syntax.Stmt:
			s.branch([]*syntax.Stmt{n}, at, unhandled, false)
		case *syntax.ForClause:
			s.expand(n.Loop, at, unhandled)
			s.branch(n.Do, at, unhandled, false)
		case *syntax.WhileClause:
			s.branch(slices.Concat(n.Cond, n.Do), at, unhandled, false)
		case *syntax.CaseItem:
			s.branch(n.Stmts, at, unhandled, false)
		case *syntax.CmdSubst:
			if h == handled && hasLaterSubstitution(node, n) {
				s.list(n.Stmts, new(substituted), unhandled)
			} else {
				s.list(n.Stmts, new(substituted), h)
			}
		case *syntax.ProcSubst:
			s.list(n.Stmts, new(substituted), unhandled)
		case *syntax.ParamExp:
			if !isDefault(n) {
				return true
			}
			guarded := *at
			guarded.isGuarded = true // whether the variable is set shows only when the program runs
			s.expand(n.Exp.Word, &guarded, h)
		case *syntax.Lit:
			s.readWords(n.Value, *at)
		case *syntax.SglQuoted:
			s.readWords(n.Value, *at)
		default:
			return true
		}
		return false
	})
}

func hasLaterSubstitution(within syntax.Node, one *syntax.CmdSubst) (found bool) {
	syntax.Walk(within, func(node syntax.Node) bool {
		other, isSubstitution := node.(*syntax.CmdSubst)
		found = found || isSubstitution && !one.End().After(other.Pos())
		return !found
	})
	return found
}

func isDefault(p *syntax.ParamExp) bool {
	defaults := []syntax.ParExpOperator{syntax.DefaultUnset, syntax.DefaultUnsetOrNull, syntax.AssignUnset, syntax.AssignUnsetOrNull}
	return p.Exp != nil && p.Exp.Word != nil && slices.Contains(defaults, p.Exp.Op)
}

func (s *gitSearch) readWords(text string, at shellState) {
	s.mentionsGit = s.mentionsGit || wordGit().MatchString(text)
	at.isSubstituted = false // a script in a substitution may ask git for other things than its output
	s.readNamed(text, at)
}

func (s *gitSearch) call(c *syntax.CallExpr, at *shellState, h handling) {
	if len(c.Args) == 0 { // only a plain assignment has the exit code of its substitution
		s.expand(c, at, h)
		at.hasGitDir = at.hasGitDir || setsGitDir(c.Assigns)
		return
	}
	s.expand(c, at, unhandled)
	words := spellAll(c.Args)
	if args, isGit := gitArguments(words); isGit {
		s.git(args, at, h, setsGitDir(c.Assigns))
		return
	}
	switch programOf(words) {
	case "cd", "pushd", "popd":
		at.cwd = changeFolder(at.cwd, words[len(words)-1])
	case "set":
		at.hasPipefail = at.hasPipefail || slices.Contains(words, "pipefail")
	default:
		for _, word := range words[1:] {
			s.handOver(words, word, *at)
		}
	}
}

// handOver reads an argument or the input of a program as a script, since the program may give it to a shell, as sh -c
// and eval do. echo only prints it, and ssh runs it on another machine.
func (s *gitSearch) handOver(command []string, text string, at shellState) {
	isScript := wordGit().MatchString(text) && strings.ContainsAny(text, " \t\n")
	runsNothingHere := programOf(command) == "echo" || programOf(command) == "printf" || slices.Contains(command, "ssh")
	if isScript && !runsNothingHere && s.visit(text, at) {
		s.readShell(text, at)
	}
}

func (s *gitSearch) git(args []string, at *shellState, h handling, hasGitDir bool) {
	cwd := at.cwd
	if i := slices.Index(args, "-C"); i >= 0 && i+1 < len(args) {
		cwd = changeFolder(cwd, args[i+1])
	}
	s.calls = append(s.calls, gitCall{
		args: args, isSubstituted: at.isSubstituted, isForeseen: h != unhandled || at.isGuarded,
		isElsewhere: s.isElsewhere(cwd) || hasGitDir || at.hasGitDir, followsTop: s.knowsTop,
	})
	s.knowsTop = s.knowsTop || slices.Contains(args, "--show-toplevel")
	switch line := strings.Join(args, " "); {
	case initsHere().MatchString(line):
		s.repositories = append(s.repositories, changeFolder(cwd, "."))
	case makesRepository().MatchString(line): // the last argument is its folder, or the address that the folder is named after
		last := args[len(args)-1]
		s.repositories = append(s.repositories, changeFolder(cwd, last), changeFolder(cwd, strings.TrimSuffix(path.Base(last), ".git")))
	}
}

var (
	makesRepository = lazyregexp.New(`^(-[cC] \S+ )*(clone|init)\b`)
	initsHere       = lazyregexp.New(`^(-[cC] \S+ )*init( -\w*b \S+| -\S+)*$`)
)

// changeFolder returns the [shellState.cwd] after cd with this argument.
func changeFolder(cwd, to string) string {
	switch {
	case to == "-", to == "popd":
		return ""
	case strings.HasPrefix(to, "~"):
		return path.Join("/", to)
	case path.IsAbs(to), strings.HasPrefix(to, unknownWord):
		return path.Clean(to)
	}
	return path.Join(cwd, to)
}

// isElsewhere reports whether a [shellState.cwd] is in another repository than the one around the root.
func (s *gitSearch) isElsewhere(cwd string) bool {
	cwd = path.Clean(cwd)
	isAround := func(top string) bool { return top == cwd || strings.HasPrefix(cwd, top+"/") }
	return path.IsAbs(cwd) || slices.ContainsFunc(s.repositories, isAround)
}

// gitArguments returns the words after git if a command starts git, directly or through a program such as env.
func gitArguments(words []string) (args []string, isGit bool) {
	i := slices.IndexFunc(words, func(word string) bool { return path.Base(word) == "git" })
	if i == 0 || i > 0 && slices.Contains([]string{"command", "env", "exec", "nice", "sudo", "timeout", "xargs"}, programOf(words)) {
		return words[i+1:], true
	}
	return nil, false
}

func programOf(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return path.Base(words[0])
}

func setsGitDir(assigns []*syntax.Assign) bool {
	return slices.ContainsFunc(assigns, func(a *syntax.Assign) bool { return a.Name != nil && a.Name.Value == "GIT_DIR" })
}

// unknownWord stands for an expansion, as it does in [usage.Command.Text].
const unknownWord = "$_"

var escaped = lazyregexp.New(`\\([$"\\\x60])`)

// spell returns a word without its quotes.
func spell(word *syntax.Word) string {
	var text strings.Builder
	for _, part := range word.Parts {
		switch p := part.(type) {
		case *syntax.Lit:
			text.WriteString(escaped().ReplaceAllString(p.Value, "$1"))
		case *syntax.SglQuoted:
			text.WriteString(p.Value)
		case *syntax.DblQuoted:
			text.WriteString(spell(&syntax.Word{Parts: p.Parts}))
		default:
			text.WriteString(unknownWord)
		}
	}
	return text.String()
}

func spellAll(words []*syntax.Word) (texts []string) {
	for _, word := range words {
		texts = append(texts, spell(word))
	}
	return texts
}
