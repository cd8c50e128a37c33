//go:build matrix

package recovery

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/journal"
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

func momentOf(seed int) moment {
	random := rand.New(rand.NewPCG(16, uint64(seed)))
	m := moment{begun: random.IntN(2*wave + 1), next: []string{"apply", "apply", "destroy"}[random.IntN(3)]}
	if m.delay = time.Duration(random.IntN(1200)) * time.Millisecond; m.begun == 0 {
		m.delay *= 2
	}
	return m
}

var (
	begins    = regexp.MustCompile(`\]: Creating\.\.\.`)
	completes = regexp.MustCompile(`\]: Creation complete`)
)

// maxLag is how far the journal may be behind.
const maxLag = 250 * time.Millisecond

// kill reports whether the kill fell between creates: none was under way within maxLag before it.
func (m moment) kill(t *testing.T, l *harness.Live) (between bool) {
	count := func(line *regexp.Regexp) int { return len(line.FindAllString(l.Stdout.String(), -1)) }
	l.Await(t, "the moment has come", func() bool { return count(begins) >= m.begun })
	time.Sleep(m.delay - maxLag)
	completed := count(completes)
	time.Sleep(min(m.delay, maxLag))
	l.KillPod(t)
	return count(begins) == completed && (m.delay >= maxLag || completed == 0)
}

// The verdicts on a kill.
const (
	converged = "converged"
	answered  = "converged after a question about no object"
	named     = "stray objects, all named"
	failed    = "stray objects, and the run fails"
	silent    = "silent orphans"
)

// TestKills kills the pod at seeded moments. With CAPTF_TORTURE there are 200 kills, and the bare
// runtime gets the same ones.
func TestKills(t *testing.T) {
	seeds, modes, whole := 6, []string{"journal", "checkpoint"}, os.Getenv("CAPTF_TORTURE") != ""
	if whole {
		seeds, modes = 100, append(modes, "bare")
	}
	var mu sync.Mutex
	var kills, resting int // of the runner: all, and those between creates
	tally, slots := map[string]int{}, make(chan struct{}, runtime.NumCPU())
	t.Cleanup(func() {
		for _, row := range slices.Sorted(maps.Keys(tally)) {
			t.Logf("%4d %s", tally[row], row)
		}
		// Most of an apply is sleep. A journal that stayed busy would excuse every question. A few kills prove nothing.
		if kills >= 100 && 3*resting < kills {
			t.Errorf("only %d of %d kills of the runner fell between creates", resting, kills)
		}
	})
	for seed := range seeds {
		for _, mode := range modes {
			rt, m := tools.Runtimes(t)[seed%2], momentOf(seed)
			t.Run(fmt.Sprint(seed, "-", rt.Name, "-", mode), func(t *testing.T) {
				t.Parallel()
				slots <- struct{}{}
				defer func() { <-slots }()
				between, verdict := newSite(t, rt, waves).trial(t, m, mode)
				if whole && mode != "bare" && between && verdict != converged { // maxLag holds only on an idle machine
					t.Errorf("%+v fell between creates: %s", m, verdict)
				}
				mu.Lock()
				defer mu.Unlock()
				if mode != "bare" {
					kills++
					if between {
						resting++
					}
				}
				tally[fmt.Sprintf("%-10s between creates: %-5t %s", mode, between, verdict)]++
			})
		}
	}
}

func (s *site) trial(t *testing.T, m moment, mode string) (between bool, verdict string) {
	start := func(op string) *harness.Live {
		if mode == "bare" {
			return s.startBare(t, op)
		}
		return s.Start(t, op, s.nextJob(t, fmt.Sprint("--checkpoint=", mode == "checkpoint"))...)
	}
	var open atomic.Int32
	s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		open.Add(1)
		defer open.Add(-1)
		server.ServeHTTP(w, r.WithContext(t.Context())) // the request outlives a killed client
	})
	between = m.kill(t, start("apply"))
	harness.Until(t, "the last requests of the dead run are carried out", func() bool { return open.Load() == 0 })
	// A busy journal says that more creates may have begun, so a question is right. The time_sleeps make it busy too.
	between = between && !slices.ContainsFunc(s.kube.Journal(t).Runs, func(r journal.Run) bool { return r.Busy })
	o := start(m.next).Finish(t)
	world, stored := s.world(t), s.stored(t)
	if id := s.kube.Holder(t); id != "" {
		t.Errorf("lock %s is left\n%s", id, o)
	}
	verdict = converged
	if o.Code == result.ExitPerson && maps.Equal(world, stored) {
		harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--dismiss-unknown")
		o, verdict = start(m.next).Finish(t), answered
		world, stored = s.world(t), s.stored(t)
	}
	if declared := map[string]int{"apply": 2 * wave}[m.next]; o.Code == 0 && len(world) == declared && maps.Equal(world, stored) {
		return between, verdict
	}
	maps.DeleteFunc(world, func(id, _ string) bool { return stored[id] != "" })
	switch {
	case len(world) == 0:
		t.Fatalf("%+v: no stray object, but no convergence\n%s", m, o)
	case mode == "bare" && o.Code != 0:
		return between, failed
	case mode == "bare":
		return between, silent
	case o.Code == 0:
		t.Errorf("%+v: the run succeeds, although %v is in no state\n%s", m, world, o)
	}
	verdict = named
	for id, address := range world {
		switch fateOf(o, address) {
		case result.FateUnknown:
		case result.FateNotBegun:
			verdict = named + ", some only as not begun"
		default:
			t.Errorf("%+v: %s (%s) is in no state, and is not named\n%s", m, id, address, o)
			return between, silent
		}
	}
	return between, verdict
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

// startBare starts what a Job without the runner does. The test releases the stale lock for it.
func (s *site) startBare(t *testing.T, op string) *harness.Live {
	if id := s.kube.Holder(t); id != "" {
		s.kube.Release(t, id)
	}
	s.Write(t, "backend.tf", "terraform {\n  backend \"kubernetes\" {}\n}\n")
	script := `rm -rf .terraform*; "$0" init "$@" && exec "$0" ` + op + ` -auto-approve -no-color`
	cmd := exec.Command("sh", append([]string{"-c", script, s.Runtime.Path, "-plugin-dir", s.Mirror}, s.kube.Flags()...)...)
	cmd.Dir, cmd.Env = s.Config, append(s.Env, "HOME="+s.Dir, "CHECKPOINT_DISABLE=1")
	return s.StartCommand(t, cmd)
}
