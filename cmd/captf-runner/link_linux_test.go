package main

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/text/shell"
)

// shim returns the lines that put a script with this text in front of the stub, but behind the links. The text does not
// run for a link's question about the workspace.
func shim(text string) string {
	return "mv bin/tofu bin/real; cat >bin/tofu <<'END'\n#!/bin/sh\n[ $1 != workspace ] || exit\n" + text + "\nEND\nchmod +x bin/tofu\n"
}

func TestIdleCommandThatCatchesTheSignalGetsItAlone(t *testing.T) {
	w := startWrap(t, true, `
		(trap 'echo the rest has its signal; exit' TERM; echo ready; while sleep 0.02; do :; done) &
		trap 'sleep 0.2; echo stored; exit' TERM; echo set; wait`)
	w.awaits("ready")
	w.awaits("set")
	_ = w.Process.Signal(syscall.SIGTERM)
	w.ends(3, "stored", "the rest has its signal")
}

func TestLinkBecomesTheRuntimeOfALocalState(t *testing.T) {
	w := startWrap(t, true, shim(`[ $PPID = $SCRIPT ] && echo "a child with $*"`)+`export SCRIPT=$$; tofu -chdir=tmp apply -unknown; ls tmp/captf*; true`)
	if log := w.ends(0, "its state is local", "a child with -chdir=tmp apply -unknown", "\nlocal\n"); strings.Contains(log, "nothing was protected") {
		t.Errorf("want one warning:\n%s", log)
	}
}

func TestStopAwaitsTheRuntimeBehindAShim(t *testing.T) {
	w := startWrap(t, true, shim(`(echo working; while [ -e saving ]; do sleep 0.02; done; echo saved); exit`)+`(trap 'echo the tunnel ends; exit' TERM; echo open; while sleep 0.02; do :; done) & tofu plan`)
	w.awaits("working")
	w.awaits("open")
	_ = w.Process.Signal(syscall.SIGTERM)
	time.Sleep(300 * time.Millisecond)
	_ = os.Remove(w.Dir + "/saving")
	w.ends(3, "saved", "the tunnel ends")
}

func TestGroupOfACommandDiesOnlyWithAKilledLink(t *testing.T) {
	for last, lives := range map[string]bool{"sleep 0.3; kill -KILL $PPID; wait": false, "true": true} {
		w := startWrap(t, true, shim(`(while [ -e saving ]; do sleep 0.02; done; echo created) & `+last)+`{ tofu plan; rm saving; } | cat`)
		if log := w.ends(0); strings.Contains(log, "created") != lives {
			t.Errorf("after %q:\n%s", last, log)
		}
	}
}

func TestCommandInheritsTheCallersFiles(t *testing.T) {
	startWrap(t, true, shim(`readlink /dev/fd/3`)+`tofu plan 3<saving`).ends(0, "/saving\n")
}

func TestLinkFindsItsRuntime(t *testing.T) {
	startWrap(t, true, `link=$(command -v tofu); mkdir own
		env -i $link one
		bash -c 'exec -c tofu two'
		ln -s $link own/terraform; ln -s terraform own/tf; ln -s $link own/tofu; PATH=$PWD/own:$PATH
		terraform three; tf four; tofu five
		rm own/tofu; ln -s /bin/echo own/tofu; $link a newer one`,
	).ends(0, "tofu one", "tofu two", "tofu three", "tofu four", "tofu five", "\na newer one")
}

func TestScriptThatHasToStartAgain(t *testing.T) {
	startWrap(t, true, `tofu output; [ ! -e tmp/captf*/state ] && tofu state list && [ -e tmp/captf*/state ]`).ends(0, "tofu state list")
	w := startWrap(t, true, `touch $(echo tmp/captf*)/again; tofu plan; tofu -chdir=tmp plan; tofu output`)
	if log := w.ends(3, "run the script again", "run the script again", "tofu output"); strings.Contains(log, "plan with") {
		t.Errorf("a plan has run:\n%s", log)
	}
}

func TestOnlyThePodsStopIsPatientWithAShim(t *testing.T) {
	const waits = "; while sleep 0.02; do :; done"
	startWrap(t, true, shim("kill $PPID"+waits)+"tofu plan; true").ends(0, `"for at most"=1m`)
	startWrap(t, true, shim("exec sh -c 'kill $PPID"+waits+"'")+"tofu plan; true").ends(0, "the pod's grace period")
	w := startWrap(t, true, shim("echo working"+waits)+"tofu plan")
	w.awaits("working")
	_ = w.Process.Signal(syscall.SIGTERM)
	w.ends(3, "the pod's grace period")
}

// Without wrap, timeout would signal the runtime itself, since that would be in its process group.
func TestSignalToALinkReachesTheRuntimeBehindAShim(t *testing.T) {
	const runtime = `trap 'echo a signal; exit' TERM; sleep 0.1; kill $0; for i in $(seq 200); do sleep 0.05; done`
	startWrap(t, true, shim(`sh -c "$RUNTIME" $PPID | cat`)+"export RUNTIME="+shell.Quote(runtime)+"; tofu plan; echo ended").ends(0, "a signal\n", "ended")
}
