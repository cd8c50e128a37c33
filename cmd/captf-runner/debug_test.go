package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/options/runflag"
)

func TestDebugGetsTheInputsOfAWaitingPodAndNoDuties(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "private.json")
	inputs := []string{"CAPTF_STACK=demo", "CAPTF_GIT_TOKEN=t", "TF_VAR_a=1"}
	ofPod := append([]string{runflag.EnvPrivate + "=" + file, "CAPTF_DEBUG_LOG=/proc/1/fd/2", "CAPTF_UNLOCK_STALE=", "CAPTF_NEW=1", "TF_LOG=debug"}, inputs...)
	if err := leavePrivate(file, []string{"--var=a=two\nlines"}, ofPod); err != nil {
		t.Fatal(err)
	}
	args, environ, err := withPrivate([]string{"sh"}, append(ofPod, "CAPTF_PLAN_JSON=typed"))
	if !slices.Equal(args, []string{"--var=a=two\nlines", "sh"}) || !slices.Equal(environ, append(inputs, "CAPTF_PLAN_JSON=typed")) || err != nil {
		t.Errorf("debug gets %q and %q: %v", args, environ, err)
	}
	if _, err := os.Stat(filepath.Join(dir, runflag.WaitingLink)); err != nil {
		t.Error(err)
	}
}
