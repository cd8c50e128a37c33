package runner

import (
	"errors"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/files/mark"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/lock"
)

// lastCallFor returns a run on an http state with this address, in a pod whose grace period is over at once.
func lastCallFor(t *testing.T, address string) *inPlace {
	r := newScriptRun(t)
	r.pod("me", lock.PodRunning, `{"containers": [{}]}`)
	p := &inPlace{setup: r.newSetup(Host{Environ: []string{"PATH=/usr/bin:/bin"}})}
	t.Cleanup(p.close)
	dir, err := workdir.InPlace(r.options.Workdir, r.dir+"/src", r.dir+"/src/.terraform", &p.users)
	if err != nil {
		t.Fatal(err)
	}
	p.dir = dir
	p.onClose(dir.Close)
	if err := errors.Join(p.location.ChooseInitialised(t.Context(), dir, p.askWorkspace), p.connect()); err != nil {
		t.Fatal(err)
	}
	p.location.Settings.Values["address"] = address
	p.prepareLastCall(t.Context())
	return p
}

func TestLastCallIsOnlyForGitLabAndAStopOfWrap(t *testing.T) {
	if p := lastCallFor(t, "https://states.test/app"); p.steps.Stop.LastCall != nil {
		t.Error("another server gets a second signal")
	}
	p := lastCallFor(t, "https://gitlab.test/api/v4/projects/1/terraform/state/app")
	p.steps.Stop.Request(ErrSignal)
	select {
	case <-p.steps.Stop.LastCall:
		t.Fatal("a signal to the command alone leads to a second one")
	case <-time.After(100 * time.Millisecond):
	}
	if err := mark.Stopping.Set(p.options.Workdir); err != nil {
		t.Fatal(err)
	}
	select {
	case <-p.steps.Stop.LastCall:
	case <-time.After(time.Minute):
		t.Error("a stop of wrap leads to no second signal")
	}
}
