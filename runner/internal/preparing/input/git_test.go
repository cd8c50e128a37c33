package input

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestTextAsksGit(t *testing.T) {
	provisioner := func(command string) string {
		return "resource \"terraform_data\" \"a\" {\n  provisioner \"local-exec\" {\n    command = " + strconv.Quote(command) + "\n  }\n}\n"
	}
	runs := provisioner("${path.module}/bin/tag ${self.id}")
	for name, row := range map[string]struct {
		config, script string
		asks           bool
	}{
		"a provisioner":           {provisioner("echo $(git rev-parse HEAD)"), "", true},
		"backticks":               {provisioner("echo `git describe`"), "", true},
		"a local":                 {`locals { c = "echo ${a.b.id} $(git log -1)" }` + "\n" + provisioner("${local.c}"), "", true},
		"tags":                    {runs, "echo $( git tag -l 'v*' | tail -n 1)", true},
		"an option":               {runs, `echo $(git -C . --no-pager log)`, true},
		"its own folder":          {runs, "cd \"$(dirname \"$0\")\"\necho $(git log)", true},
		"that as an option":       {runs, `echo $(git -C "$(dirname "$0")" log)`, true},
		"another script":          {runs, `. "$(dirname "$0")/lib.sh"`, true},
		"another default":         {runs, `echo ${ENV:-dev}-$(git log)`, true},
		"another line's fallback": {runs, "mkdir out || true\r\necho $(git log -1)\r\ntrue || true", true},
		"one for another program": {runs, `jq -n --arg c "$(git rev-parse HEAD)" '{c: $c}' || exit 1`, true},
		"one in a comment":        {runs, "tag=$(git describe) # || true", true},
		"a later fallback":        {runs, "echo $(git log -1) $(date || true)", true},
		"an argument of ssh":      {runs, `ssh host "deploy $(git rev-parse HEAD)"`, true},
		"a subshell has left":     {runs, "(cd /tmp && ls)\nV=$(git rev-parse HEAD)", true},
		"it has come back":        {runs, "cd /tmp; cd -; V=$(git rev-parse HEAD)", true},
		"it may have left":        {runs, "if [ -d /srv ]; then cd /srv; fi; V=$(git rev-parse HEAD)", true},
		"a clone beside it":       {runs, "git clone $URL vendor; V=$(git rev-parse HEAD)", true},
		"a variable before git":   {runs, "V=$(TZ=UTC git log -1)", true},
		"env before git":          {runs, "V=$(env TZ=UTC /usr/bin/git log -1)", true},
		"exit after a pipeline":   {runs, "V=$(git rev-parse HEAD | cut -c1-7 || exit 1)", true},
		"exit in a substitution":  {runs, "V=$(git rev-parse HEAD || { echo no >&2; exit 1; })", true},
		"a pipeline hides it":     {runs, "V=$(git rev-parse HEAD | cut -c1-7) || V=dev", true},
		"export hides it":         {runs, "export V=$(git rev-parse HEAD) || V=dev", true},
		"a later one hides it":    {runs, "V=$(git rev-parse HEAD)-$(date) || V=dev", true},
		"the other branch":        {runs, "if git rev-parse HEAD; then V=dev; else V=$(git describe); fi", true},
		"an unrelated condition":  {runs, "if [ -n \"$A\" ]; then V=$(git describe); else V=dev; fi", true},
		"in a loop in a function": {runs, "f() { for a in b; do case $a in b) V=$(git describe) ;; esac; done; }", true},
		"for another shell":       {runs, `sh -c 'V=$(git describe)'`, true},
		"in a here-document":      {runs, "bash <<'END'\nV=$(git describe)\nEND", true},
		"a test decides on cd":    {runs, "[ -d /srv ] && cd /srv; V=$(git rev-parse HEAD)", true},
		"a clone elsewhere":       {runs, "git clone $URL vendor; cd modules; V=$(git rev-parse HEAD)", true},
		"it starts itself":        {runs, "cd bin; ./tag; V=$(git describe)", true},
		"a recipe":                {provisioner("make"), "all:\n\t@echo $(NAME) $$(git describe)", true},
		"it does not parse":       {runs, "V=$(git describe || true)\nfi", true},

		"a default":               {provisioner("echo $${TAG:-$(git rev-parse HEAD)}"), "", false},
		"an alternative":          {provisioner("echo $(git describe || true)"), "", false},
		"one for the assignment":  {runs, "tag=$(git describe) || tag=dev", false},
		"a variable in its place": {`variable "c" { default = "abc" }` + "\n" + provisioner("echo ${var.c != null ? var.c : local.ask} ${self.id}") + `locals { ask = "$(git log)" }`, "", false},
		"a comment":               {runs, "# was $(git rev-parse HEAD)", false},
		"a clone":                 {runs, "git clone \"$URL\" . || exit\necho $(git rev-parse HEAD)", false},
		"another folder":          {runs, "echo $(git -C /srv/app log)", false},
		"another machine":         {runs, "ssh host 'echo $(git log)'", false},
		"a remote":                {provisioner("echo $(git ls-remote origin)"), "", false},
		"a failure that shows":    {provisioner("git rev-parse HEAD"), "", false},
		"a guard":                 {runs, "if git rev-parse HEAD >/dev/null 2>&1; then V=$(git rev-parse HEAD); else V=dev; fi", false},
		"a negated guard":         {runs, "if ! git rev-parse --git-dir; then V=dev; else V=$(git describe); fi", false},
		"a guard with &&":         {runs, "command -v git && git rev-parse HEAD && V=$(git describe)", false},
		"it is the condition":     {runs, "if V=$(git describe); then echo $V; fi", false},
		"words in an echo":        {runs, `echo 'try $(git rev-parse HEAD)' "or \$(git describe)"`, false},
		"pipefail":                {runs, "set -euo pipefail; V=$(git rev-parse HEAD | cut -c1-7 || echo dev)", false},
		"no answer is needed":     {runs, "V=$(git tag | tail -n 1 || true)", false},
		"the script ends":         {runs, "V=$(git describe) || exit 1", false},
		"it has left":             {runs, "cd /srv && cd app\nV=$(git describe)", false},
		"a script started there":  {provisioner("cd /srv/app && ${path.module}/bin/tag"), "V=$(git describe)", false},
		"inside its clone":        {runs, "git clone $URL vendor; V=$(git -C vendor describe); cd vendor; W=$(git log)", false},
		"a clone in a loop":       {runs, "for r in a b; do git clone $U/$r $r; cd $r; V=$(git rev-parse HEAD); cd ..; done", false},
		"a clone by its name":     {runs, "git clone https://example.test/app.git; cd app/sub; cd ..; V=$(git log)", false},
		"a new repository":        {runs, "cd $(mktemp -d); git init -qb own; V=$(git branch --show-current)", false},
		"ssh behind a program":    {runs, "timeout 60 ssh host 'V=$(git log)'", false},
		"a recipe's fallback":     {provisioner("make"), "V ?= $(shell git describe || echo dev)\nall:\n\t@echo $(V) $$(git describe || true)", false},
		"another .git":            {runs, "V=$(GIT_DIR=/srv/app.git git describe)", false},
		"lines end as on Windows": {runs, "if true; then\r\nV=$(git describe || true)\r\nfi\r\n", false},
		"a data source's shell":   {`data "external" "a" { program = ["bash", "-ec", "if true; then V=$(git describe) || V=dev; fi"] }`, "", false},
		"a script that is unused": {provisioner("true"), "echo $(git rev-parse HEAD)", false},
	} {
		dir := filetest.Tree(t, map[string]string{"main.tf": row.config, "bin/tag": "#!/bin/sh\n" + row.script, "bin/lib.sh": "echo $(git log)", "Makefile": row.script})
		found, err := usage.Of(usage.Source{Dir: dir})
		if err != nil || len(found.Commands) != 1 {
			t.Fatalf("%s: %+v, %v", name, found, err)
		}
		if calls := searchGit(found.Commands[0], dir).calls; slices.ContainsFunc(calls, gitCall.isQuestion) != row.asks {
			t.Errorf("%s: want %t for %+v", name, row.asks, calls)
		}
	}
}

func TestDataSourceThatIsTurnedOffRunsNoCommand(t *testing.T) {
	for count, want := range map[string]int{`var.commit == "" ? 1 : 0`: 0, `var.commit == "" ? 0 : 1`: 1, `data.a.b.count`: 1} {
		config := "variable \"commit\" { default = \"abc\" }\ndata \"external\" \"a\" {\n  count = " + count + "\n  program = [\"./ask\"]\n}\n"
		found, err := usage.Of(usage.Source{Dir: filetest.Tree(t, map[string]string{"main.tf": config})})
		if err != nil || len(found.Commands) != want {
			t.Errorf("count = %s: %+v, %v", count, found, err)
		}
	}
}

func TestFallbackInAnotherLanguage(t *testing.T) {
	for script, want := range map[string]bool{`os.popen("git describe || echo dev")`: true, `os.popen("git describe")`: false, `run(["git", "describe"])`: false} {
		dir := filetest.Tree(t, map[string]string{"ask.py": script})
		calls := searchGit(usage.Command{Text: "./ask.py", Dir: dir, Module: dir}, dir).calls.of("describe")
		if len(calls) != 1 || calls.mayFail() != want {
			t.Errorf("%s has the calls %+v", script, calls)
		}
	}
}

func callsIn(text string) gitCalls {
	return searchGit(usage.Command{Text: text, Dir: "/missing", Module: "/missing"}, "/missing").calls
}

func TestWhichQuestionsDependOnTheFolder(t *testing.T) {
	for text, want := range map[string]bool{
		`$(git log -1 --format=%h -- ../app)`: true,
		`$(git log -1 --format=%h -- "app")`:  true,
		`$(git log -1 .)`:                     true,
		`$(git rev-parse HEAD:./app)`:         true,
		`$(git ls-files | wc -l)`:             true,

		`$(git rev-parse HEAD) ./next`:                            false,
		`$(git -C .. describe --tags)`:                            false,
		`$(git log main..HEAD)`:                                   false,
		`$(git log -1 -- :/app)`:                                  false,
		`$(git log -1 -- app || true)`:                            false,
		`$(git -C "$(git rev-parse --show-toplevel)" log -- app)`: false,
	} {
		if slices.ContainsFunc(callsIn(text), gitCall.isQuestionByFolder) != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
}

func TestQuestionIsFoundInAnyScript(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"$(", ")", "`", "||", ";", "${A", "}", "(", "if ", "fi", "cd ", "<<E", "git ", "log", `"`, " ", "\n"}
	noise := func() (text string) {
		for range random.IntN(10) {
			text += pieces[random.IntN(len(pieces))]
		}
		return text
	}
	for range 2000 {
		text := noise() + "\nx=$(git describe)\n" + noise()
		if calls := callsIn(text); !slices.ContainsFunc(calls, gitCall.isQuestion) || calls.of("describe").mayFail() {
			t.Fatalf("no question in %q", text)
		}
	}
}

func TestTraceShowsWhatHadNoAnswer(t *testing.T) {
	for script, want := range map[string]string{
		"git describe; git -C . -c a.b=c tag -l; git describe": "describe tag",
		"git config --get remote.origin.url; git diff --quiet": "config diff",
		`git -C "$PWD" log`: "log",
		"git init -q own; git -C own describe; cd own; git log":          "",
		"git --version; git config user.name; git ls-remote ./missing":   "",
		"git -C / log; git --git-dir=missing log; git clone ./missing b": "",
	} {
		dir, trace := t.TempDir(), filepath.Join(t.TempDir(), "trace")
		cmd := exec.Command("sh", "-c", script+"; true")
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "PWD=" + dir, envGitTrace + "=" + trace, "GIT_CONFIG_NOSYSTEM=1", "GIT_CEILING_DIRECTORIES=" + filepath.Dir(dir)}
		if err := cmd.Run(); err != nil {
			t.Fatal(err)
		}
		events, _ := os.ReadFile(trace)
		if got := strings.Join(unanswered(events, dir), " "); got != want {
			t.Errorf("%s: %q, want %q", script, got, want)
		}
	}
}
