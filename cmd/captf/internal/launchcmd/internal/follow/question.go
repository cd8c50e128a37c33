package follow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/table"
)

// When a recovery needs a person's decision, the runner prints a question near the end of its log. captf launch then
// asks the same question with the stack's name in its commands. To avoid showing it twice, podLog holds the log back
// from the question's first line on, until it is known what captf launch will say.

// unchanged replaces the runner's last line when captf launch asks the runner's recovery question itself.
const unchanged = "no resource was changed"

// showQuestion prints the runner's recovery question and the lines after it, which were held back.
func (l *podLog) showQuestion() {
	for _, line := range l.question {
		fmt.Fprintln(l.out, table.Printable(line))
	}
	l.question = nil
}

// dropQuestion removes the held-back lines of the runner's question that captf launch is about to repeat. The parameter
// said has the lines that captf launch will print. If they lack one of the question's indented lines, which are the
// possible answers and the listed objects, nothing is removed.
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

// replaceExcerpt avoids a repeated question for a run whose log was not available. Without a log, the command prints
// the excerpt, which is the error text from the run's result and has the first recovery question too. replaceExcerpt
// sets the final line, which is printed in its place, to only those notes of the excerpt that captf launch does not
// print itself. The parameter said has the lines that captf launch prints.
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

// repeats reports whether the lines that captf launch prints, the parameter said, contain all that one line of the
// runner says. If the runner's line suggests an answer, only its --import or --dismiss flags are compared.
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
