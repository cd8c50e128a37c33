//go:build matrix

package recovery

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// waves creates ConfigMaps in two bursts, each followed by a slow resource.
var waves = configMaps("named", wave, "name", "a", "") + configMaps("picked", wave, "generate_name", "b", "depends_on = [time_sleep.first]") + `
resource "time_sleep" "first" {
  create_duration = "1s"
  depends_on      = [kubernetes_config_map_v1.named]
}
resource "time_sleep" "last" {
  create_duration = "1s"
  depends_on      = [kubernetes_config_map_v1.picked]
}
`

const wave = 5

// moment is when a run is killed: some time after it has begun so many ConfigMaps. A time alone would
// nearly always fall into the start of the providers.
type moment struct {
	begun int
	delay time.Duration
	next  string // the operation that follows
}

var moments = []moment{
	{0, 1200 * time.Millisecond, "apply"}, // during the start
	{1, 100 * time.Millisecond, "destroy"},
	{3, 650 * time.Millisecond, "destroy"},
	{4, 850 * time.Millisecond, "apply"},
	{5, 1100 * time.Millisecond, "apply"},
	{8, 750 * time.Millisecond, "apply"},
}

var begins = regexp.MustCompile(`\]: Creating\.\.\.`)

func (m moment) kill(t *testing.T, l *harness.Live) {
	l.Await(t, "the moment has come", func() bool { return len(begins.FindAllString(l.Stdout.String(), -1)) >= m.begun })
	time.Sleep(m.delay)
	l.KillPod(t)
}

// TestKills kills the pod at each of the moments, with and without checkpoints. The next run must converge, or else name
// each stray object. TestTortureRates of e2e/cloud kills at many more moments, and counts how often a retry finishes.
func TestKills(t *testing.T) {
	slots := make(chan struct{}, runtime.NumCPU())
	for i, m := range moments {
		for _, mode := range []string{"journal", "checkpoint"} {
			rt := tools.Runtimes(t)[i%2]
			t.Run(fmt.Sprint(m.begun, "-", rt.Name, "-", mode), func(t *testing.T) {
				t.Parallel()
				slots <- struct{}{}
				defer func() { <-slots }()
				newSite(t, rt, waves).trial(t, m, mode == "checkpoint")
			})
		}
	}
}

func (s *site) trial(t *testing.T, m moment, hasCheckpoints bool) {
	start := func(op string) *harness.Live {
		return s.Start(t, op, s.nextJob(t, fmt.Sprint("--checkpoint=", hasCheckpoints))...)
	}
	var open atomic.Int32
	s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		open.Add(1)
		defer open.Add(-1)
		server.ServeHTTP(w, r.WithContext(t.Context())) // the request outlives a killed client
	})
	m.kill(t, start("apply"))
	harness.Until(t, "the last requests of the dead run are carried out", func() bool { return open.Load() == 0 })
	o := start(m.next).Finish(t)
	world, stored := s.world(t), s.stored(t)
	if id := s.kube.Holder(t); id != "" {
		t.Errorf("lock %s is left\n%s", id, o)
	}
	if o.Code == result.ExitPerson && maps.Equal(world, stored) {
		harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--dismiss-unknown")
		o = start(m.next).Finish(t)
		world, stored = s.world(t), s.stored(t)
	}
	if declared := map[string]int{"apply": 2 * wave}[m.next]; o.Code == 0 && len(world) == declared && maps.Equal(world, stored) {
		return
	}
	maps.DeleteFunc(world, func(id, _ string) bool { return stored[id] != "" })
	switch {
	case len(world) == 0:
		t.Fatalf("%+v: no stray object, but no convergence\n%s", m, o)
	case o.Code == 0:
		t.Errorf("%+v: the run succeeds, although %v is in no state\n%s", m, world, o)
	}
	for id, address := range world {
		if fate := fateOf(o, address); fate != result.FateUnknown && fate != result.FateNotBegun {
			t.Errorf("%+v: %s (%s) is in no state, and is not named\n%s", m, id, address, o)
		}
	}
}

func fateOf(o harness.Outcome, address string) result.Fate {
	if o.Result.Recovery != nil {
		for _, r := range o.Result.Recovery.Resources {
			if r.Address == address {
				return r.Fate
			}
		}
	}
	return ""
}
