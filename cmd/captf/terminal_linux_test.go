//go:build integration

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/naming"
)

// openTerminal returns a terminal, and the file on which a person types into it.
func openTerminal(t *testing.T) (keyboard, master *os.File) {
	master = must(os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0))
	t.Cleanup(func() { _ = master.Close() })
	if err := unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	keyboard = must(os.OpenFile(fmt.Sprint("/dev/pts/", must(unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN))), os.O_RDWR|unix.O_NOCTTY, 0))
	t.Cleanup(func() { _ = keyboard.Close() })
	return keyboard, master
}

// As with 2>&1 | tee, only the keyboard is a terminal.
func TestLaunchAsksWhereverItsOutputGoes(t *testing.T) {
	t.Parallel()
	keyboard, _ := openTerminal(t)
	var out strings.Builder
	a := &app{name: "captf", streams: streams{In: keyboard, Out: &out, ErrOut: &out}, flags: newConfigFlags(), getenv: os.Getenv}
	config := launcher(t, statetest.New(t, kubetest.Shared(t))).kubeconfig
	a.run(t.Context(), []string{"launch", "apply", "prod", "--image", "module", "--dry-run", "--kubeconfig", config})
	if !strings.Contains(out.String(), "--await-approval") {
		t.Errorf("the Job does not ask:\n%s", &out)
	}
}

func TestForgetTakesOnlyYes(t *testing.T) {
	t.Parallel()
	c := withState(t)
	config := forgetter(t, c).kubeconfig
	for _, answer := range []string{"y", "yes"} {
		keyboard, master := openTerminal(t)
		fmt.Fprintln(master, answer)
		var out strings.Builder
		a := &app{name: "captf", streams: streams{In: keyboard, Out: &out, ErrOut: &out}, flags: newConfigFlags(), getenv: os.Getenv}
		a.run(t.Context(), []string{"state", "forget", "worker-0", "--kubeconfig", config})
		isGone := !slices.Contains(secretNames(t, c), naming.StateSecret(c.Suffix, 0))
		if isGone != (answer == "yes") || !strings.Contains(out.String(), "would create everything again") {
			t.Errorf("after the answer %s, the state is gone: %t\n%s", answer, isGone, &out)
		}
	}
}

// onPrompt is a screen that calls its function when a question appears.
type onPrompt func()

func (f onPrompt) Write(text []byte) (int, error) {
	if strings.Contains(string(text), "Only yes") {
		f()
	}
	return len(text), nil
}

func TestPurgeTakesOnlyYesAndLooksAgain(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		answer        string
		used, deletes bool
	}{{answer: "y"}, {answer: "yes", used: true}, {answer: "yes", deletes: true}} {
		c := forgotten(t, statetest.New(t, kubetest.Shared(t)))
		keyboard, master := openTerminal(t)
		screen := onPrompt(func() {
			if tt.used {
				c.Put(t, statetest.Gzip([]byte(document(8))))
			}
			fmt.Fprintln(master, tt.answer)
		})
		a := &app{name: "captf", streams: streams{In: keyboard, Out: screen, ErrOut: screen}, flags: newConfigFlags(), getenv: os.Getenv}
		a.run(t.Context(), []string{"state", "purge", "worker-0", "--kubeconfig", purger(t, c).kubeconfig})
		if slices.Contains(secretNames(t, c), naming.BackupSecret(c.Suffix, 7, 0)) == tt.deletes {
			t.Errorf("%+v leaves %v", tt, secretNames(t, c))
		}
	}
}

func TestPurgeAsksAboutAStateThatWasNeverDestroyed(t *testing.T) {
	t.Parallel()
	c := withHiddenState(t)
	for _, answers := range []string{"no\nyes", "yes\nno", "yes\nyes"} {
		keyboard, master := openTerminal(t)
		fmt.Fprintln(master, answers)
		var out strings.Builder
		a := &app{name: "captf", streams: streams{In: keyboard, Out: &out, ErrOut: &out}, flags: newConfigFlags(), getenv: os.Getenv}
		a.run(t.Context(), []string{"state", "purge", "worker-0", "--kubeconfig", purger(t, c).kubeconfig})
		if isGone := len(everything(t, c)) == 0; isGone != (answers == "yes\nyes") {
			t.Errorf("after %q, the copies are gone: %t\n%s", answers, isGone, &out)
		}
	}
}
