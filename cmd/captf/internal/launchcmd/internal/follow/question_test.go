package follow

import (
	"io"
	"strings"
	"testing"
)

func TestQuestionIsHiddenOnlyIfTheLaunchHasAllOfIt(t *testing.T) {
	const (
		before   = "Initializing\n"
		times    = "the killed run began creating at noon\n"
		why      = "vm.a: nothing proves it; it may be i-1, i-2\n"
		answers  = "  accept i-1: captf state recover --suffix s --import vm.a=i-1\n  reject it: captf state recover --suffix s --dismiss vm.a\n"
		note     = "after your answer, the next run looks for 1 dependent resource\n"
		final    = "captf-runner: no resource was changed"
		advice   = ", because of vm.a; answer with `captf state recover --suffix s`, as shown above and in the result\n"
		whole    = before + times + why + answers + note + final + advice
		launches = "The killed run began creating at noon.\nLook for vm.a (nothing proves it; it may be i-1, i-2).\n" +
			"  -> captf state recover prod --import vm.a=i-1\n  -> captf state recover prod --dismiss vm.a"
	)
	for name, tt := range map[string]struct{ said, want string }{
		"all but a note":   {launches, before + note + final + "\n"},
		"a shorter reason": {strings.Replace(launches, ", i-2", "", 1), before + why + note + final + "\n"},
		"another ID":       {strings.Replace(launches, "=i-1", "=i-10", 1), whole},
		"one answer less":  {strings.Replace(launches, "--dismiss", "", 1), whole},
		"nothing":          {"", whole},
	} {
		var screen strings.Builder
		l := &podLog{out: &screen}
		l.copy(io.NopCloser(strings.NewReader(whole)))
		l.dropQuestion(strings.Split(tt.said, "\n"))
		if l.close(); screen.String() != tt.want {
			t.Errorf("%s: got\n%swant\n%s", name, &screen, tt.want)
		}
	}
}

func TestQuestionOfAnEarlierPodIsShown(t *testing.T) {
	const log = "the killed run began creating at noon\nvm.a: nothing proves it\n"
	var screen strings.Builder
	l := &podLog{out: &screen}
	l.copy(io.NopCloser(strings.NewReader(log)))
	if l.turnTo("next"); screen.String() != log {
		t.Errorf("got %q", &screen)
	}
}

func TestExcerptKeepsOnlyItsNotes(t *testing.T) {
	const excerpt = "no resource was changed; vm.a: nothing proves it\nif the run has made it: `captf state recover --import vm.a=i-1`\n" +
		"if the run has made none: --dismiss vm.a\nthe search was refused\nthe killed run began creating at noon"
	for lines, want := range []string{"no resource was changed; the search was refused", ""} {
		l := &podLog{lines: lines}
		l.replaceExcerpt(excerpt, []string{"The killed run began creating at noon."})
		if got := l.takeFinalLine(); got != want {
			t.Errorf("after %d lines of the log: %q", lines, got)
		}
	}
}
