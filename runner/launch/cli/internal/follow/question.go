package follow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/table"
)

// A runner prints its question near the end of its log, and a launch then asks it again, with the stack's name. So the
// log is held back from the question's first line on, until it is known what the launch says.

// unchanged is all that is left to say of the run before the launch asks.
const unchanged = "no resource was changed"

// showQuestion prints what is held back.
func (l *podLog) showQuestion() {
	for _, line := range l.question {
		fmt.Fprintln(l.out, table.Printable(line))
	}
	l.question = nil
}

// dropQuestion leaves out the held lines that the launch is about to say. It leaves out none if the launch lacks an
// answer or an object of a list, which are the indented lines.
func (l *podLog) dropQuestion(said []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	rest := slices.DeleteFunc(slices.Clone(l.question), func(line string) bool { return repeats(said, line) })
	if len(rest) < len(l.question) && !slices.ContainsFunc(rest, func(line string) bool { return strings.HasPrefix(line, " ") }) {
		l.question = rest
		if strings.HasSuffix(l.finalLine, "as shown above and in the result") {
			l.finalLine = unchanged
		}
	}
}

// replaceExcerpt is for a run whose log was not available. Its result has the first question once more, and that is
// left out for a launch which asks it. The notes after it stay.
func (l *podLog) replaceExcerpt(excerpt string, said []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lines > 0 {
		return
	}
	l.finalLine = unchanged
	for _, line := range strings.Split(excerpt, "\n")[1:] {
		if !isAnswer().MatchString(line) && !repeats(said, line) {
			l.finalLine += "; " + line
		}
	}
}

// repeats reports whether a launch says all that a line of the runner does. Of an answer that is its flags.
func repeats(said []string, line string) bool {
	text := strings.ToLower(strings.Join(said, "\n")) + "\n"
	line = strings.ToLower(strings.TrimSpace(line))
	if flags := answerFlags().FindStringSubmatch(line); flags != nil {
		return strings.Contains(text, flags[1]+"\n")
	}
	subject, why, _ := strings.Cut(line, ": ")
	return strings.Contains(text, subject) && strings.Contains(text, why)
}

var (
	answerFlags = lazyregexp.New(`: captf state recover .*?( --(import|dismiss) .*)`)
	isAnswer    = lazyregexp.New("`captf |: --(import|dismiss) ")
)
