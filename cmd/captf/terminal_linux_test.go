//go:build integration

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
)

// As with 2>&1 | tee, only the keyboard is a terminal.
func TestLaunchAsksWhereverItsOutputGoes(t *testing.T) {
	t.Parallel()
	master := must(os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0))
	defer master.Close()
	if err := unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	keyboard := must(os.OpenFile(fmt.Sprint("/dev/pts/", must(unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN))), os.O_RDWR|unix.O_NOCTTY, 0))
	defer keyboard.Close()

	var out strings.Builder
	a := &app{name: "captf", streams: streams{In: keyboard, Out: &out, ErrOut: &out}, flags: newConfigFlags(), getenv: os.Getenv}
	config := launcher(t, statetest.New(t, kubetest.Shared(t))).kubeconfig
	a.run(t.Context(), []string{"launch", "apply", "prod", "--image", "module", "--dry-run", "--kubeconfig", config})
	if !strings.Contains(out.String(), "--await-approval") {
		t.Errorf("the Job does not ask:\n%s", &out)
	}
}
