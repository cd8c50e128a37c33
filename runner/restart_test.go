package runner

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/lock"
)

func TestRestartedContainerReleasesItsLockOnlyWithProof(t *testing.T) {
	const before, after = "2020-01-01T00:00:00Z", "2022-01-01T00:00:00Z"
	began := time.Date(2021, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		began                   time.Time
		spec, recorded, created string
		want                    bool
	}{
		"a restart":             {began, oneRunner, "me", before, true},
		"wrap is not process 1": {time.Time{}, oneRunner, "me", before, false},
		"a second container":    {began, `{"containers": [{}, {}]}`, "me", before, false},
		"not on record":         {began, oneRunner, "old", before, false},
		"a newer lock":          {began, oneRunner, "me", after, false},
		"an unreadable time":    {began, oneRunner, "me", "once", false},
	} {
		r := newScriptRun(t)
		r.options.ContainerBegan = tt.began
		r.pod("me", lock.PodRunning, tt.spec)
		r.turnOf(tt.recorded)
		r.lease(lockLease, "id", map[string]string{lock.InfoAnnotation: fmt.Sprintf(`{"ID": "id", "Who": "root@me", "Created": %q}`, tt.created)})
		if calls := r.command("plan", 0, 0); has(calls, "force-unlock") != tt.want {
			t.Errorf("%s: the commands are %q", name, calls)
		}
		if isInDoubt := !tt.want && tt.recorded == "me"; strings.Contains(r.stderr, "restartPolicy") != isInDoubt {
			t.Errorf("%s: the plan says %q", name, r.stderr)
		}
	}
}
