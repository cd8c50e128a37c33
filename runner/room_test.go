package runner

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// The whole result has over 3072 bytes, and under 4096. e2e/cluster has the real kubelet.
func TestResultFitsItsShareOfThePodsTerminationMessages(t *testing.T) {
	withContainers := func(r *podRun, n int, path string) {
		r.pod("me", lock.PodRunning, fmt.Sprintf(`{"containers": [{"terminationMessagePath": %q}%s]}`, path, strings.Repeat(", {}", n-1)))
	}
	for name, c := range map[string]struct {
		change    func(*podRun)
		isLimited bool
	}{
		"in a mesh":            {func(*podRun) {}, true},
		"with --unlock-stale":  {func(r *podRun) { r.options.UnlockStale = true }, true},
		"on the host network":  {func(r *podRun) { r.process.Host = "node0" }, true},
		"three containers":     {func(r *podRun) { withContainers(r, 3, r.options.Result) }, false},
		"another file":         {func(r *podRun) { withContainers(r, 4, "/dev/termination-log") }, false},
		"no right to get pods": {func(r *podRun) { r.Fail("GET pods/me", http.StatusForbidden) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPodRun(t)
			r.options.UnlockStale, r.options.RescueDir = false, t.TempDir()
			for i := range 100 {
				r.environ = append(r.environ, fmt.Sprintf("KUBE_A_DROPPED_NAME_%05d=x", i))
			}
			withContainers(r, 4, r.options.Result)
			c.change(r)
			r.ends(reachedInit)
			message, _ := os.ReadFile(r.options.Result)
			got, err := result.Decode(message)
			if err != nil {
				t.Fatal(err)
			}
			if (len(message) <= 3072) != c.isLimited || (got.Document != "") != c.isLimited {
				t.Errorf("the result has %d bytes, and the rest in %q", len(message), got.Document)
			}
			reads := slices.DeleteFunc(r.Requests, func(request string) bool { return request != "GET pods/me" })
			if len(reads) != 1 || strings.Contains(r.log.String(), "get pod") {
				t.Errorf("it has read its pod %d times:\n%s", len(reads), &r.log)
			}
		})
	}
}

func TestRunWithoutAResultDoesNotReadItsPod(t *testing.T) {
	r := newPodRun(t)
	r.options = r.options.forDebugging()
	s := r.newSetup(Host{})
	defer s.close()
	if err := s.prepareJob(t.Context()); err != nil || slices.Contains(r.Requests, "GET pods/me") {
		t.Errorf("the requests are %q: %v", r.Requests, err)
	}
}
