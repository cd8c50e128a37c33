//go:build integration

package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/console"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/transcript"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
)

func TestApplyAsksForOneStackAtATime(t *testing.T) {
	w := newWorkshop(t, networkAndApps+"\nmail:")
	keyboard, person := openTerminal(t)
	w.in = keyboard
	c := w.start("launch apply --all -o json")
	answer := func(stack, typed, want string, jobs ...string) {
		t.Helper()
		plan := c.keepDiff(stack, time.Now().Add(time.Minute))
		c.awaitText("apply " + stack + " -n " + w.namespace + " with this plan?")
		w.wantJobs(jobs...)
		fmt.Fprintln(person, typed)
		c.await("the answer "+want, func() bool {
			return must(w.client.CoreV1().Secrets(w.namespace).Get(t.Context(), plan, metav1.GetOptions{})).Annotations[naming.AnnotationAnswer] == want
		})
	}
	answer("net", "no", "no", "net")
	answer("dns", "yes", hashOf("dns"), "net", "dns")
	answer("mail", "yes", hashOf("mail"), "net", "dns", "mail") // while dns still applies
	c.end("net", jobtest.End{Message: `{"version":1,"op":"apply","error":{"kind":"blocked","reason":"declined","tail":"no"}}`, Code: 4, Condition: "PodFailurePolicy"})
	c.end("dns", jobtest.Succeeded)
	c.end("mail", jobtest.Succeeded)
	c.ends(4).wantOutcomes(t, "net:declined app:skipped web:skipped dns:applied mail:applied")
}

func TestTerminalShowsWhatIsRunningBelowTheText(t *testing.T) {
	t.Setenv("TERM", "xterm")
	screen, person := openTerminal(t)
	c := console.New(strings.NewReader(""), screen)
	c.SetStatus("running: net")
	fmt.Fprintln(c.Window("net"), "a line")
	c.SetStatus("")
	if !table.Terminal(c.Window("net")) {
		t.Error("a stack does not know that it is on a terminal, so its diff has no colours")
	}
	_ = screen.Close()
	var seen transcript.Transcript
	_, _ = io.Copy(&seen, person) // it ends with an error, once the terminal is closed
	if want := "running: net\r\x1b[K[net] a line\r\nrunning: net\r\x1b[K"; seen.String() != want {
		t.Errorf("got %q, want %q", &seen, want)
	}
}
