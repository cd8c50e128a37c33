package main

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// startUnder runs wrap as the child of a shell with this name, which passes a SIGTERM on to it.
func startUnder(t *testing.T, parent, script string) *wrapped {
	w := newWrap(t, true, script)
	w.Path, w.Args = "/bin/sh", slices.Concat([]string{parent, "-c", `trap 'kill $!' TERM; "$@" & wait $!; wait $!`, "sh"}, w.Args)
	return w.start()
}

// The trap does not exit, so only the end of the command that the script waits for keeps it from going on.
func TestOnlyAnEngineSignalsTheWholeScript(t *testing.T) {
	const script = `set -e; trap 'tofu output; rm -f saving' TERM
		sh -c 'echo ready; while [ -e saving ]; do sleep 0.02; done' & wait $! || wait $!; tofu import`
	for parent, goesOn := range map[string]bool{
		"/tekton/bin/entrypoint": false, "/var/run/argo/argoexec": false, "argoexec": false, "/sbin/tini": true, "/entrypoint": true,
	} {
		w := startUnder(t, parent, script)
		w.awaits("ready")
		_ = w.Process.Signal(syscall.SIGTERM)
		if log := w.ends(3, "tofu output"); strings.Contains(log, "tofu import") != goesOn {
			t.Errorf("under %s:\n%s", parent, log)
		}
	}
}

func TestRuntimeSavesFirstUnderAnEngine(t *testing.T) {
	w := startUnder(t, "argoexec", `(trap 'echo the tunnel ends; exit' TERM; echo open; while sleep 0.02; do :; done) &
		trap 'tofu output' TERM; tofu apply -auto-approve`)
	w.awaits("open")
	w.awaits("working")
	_ = w.Process.Signal(syscall.SIGTERM)
	w.awaits("a signal")
	_ = os.Remove(w.Dir + "/saving")
	if log := w.ends(3, "saved", "the tunnel ends"); !strings.Contains(log, "tofu output") {
		t.Errorf("the trap has not run the runtime:\n%s", log)
	}
}
