//go:build matrix && torture

package cloud

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/shell"
)

var (
	rateStacks = []string{"network", "application", "workloads"}
	days       = []string{"day=1", "day=2"}
)

// undisturbed is what the apply of one day does if it is left alone.
type undisturbed struct {
	took    time.Duration // from the start of its first change to the end of its last
	objects []string
}

// trial is one interrupted apply.
type trial struct {
	stack, runtime string
	day            int
	signal         syscall.Signal
	share          float64 // of the apply's time that passes before the signal
}

// rates has the results of all trials.
type rates struct {
	want map[string]*[2]undisturbed // by stack and day

	board scoreboard

	mu     sync.Mutex
	random *rand.Rand
	again  [][]trial // those that need a site of their own
}

// TestTortureRates evicts and kills applies, each at a random moment, and repeats the command.
func TestTortureRates(t *testing.T) {
	t.Run("job", jobRates)
	t.Run("services", serviceRates)
	t.Run("quick", quickRates)
	t.Run("live", liveRates)
}

// quickRates evicts 40 applies whose steps are short, and kills 40.
func quickRates(t *testing.T) {
	const perSignal = 40
	r := &rates{want: map[string]*[2]undisturbed{}, random: rand.New(rand.NewPCG(40, 40))}
	if !t.Run("undisturbed", r.measure) {
		return
	}
	for i := range perSignal { // half of the sites get each signal, on both days
		first := trial{
			signal:  []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL}[i%2],
			stack:   []string{"network", "workloads", "application", "workloads"}[i/2%4], // as many on AWS as on Kubernetes
			runtime: []string{"tofu", "terraform"}[i/8%2],
			share:   r.random.Float64(),
		}
		second := first
		second.day = 1
		second.share = r.random.Float64()
		r.again = append(r.again, []trial{first, second})
	}
	for len(r.again) > 0 {
		sites := r.again
		r.again = nil
		t.Run("interrupted", func(t *testing.T) {
			for i, trials := range sites {
				t.Run(fmt.Sprint(trials[0].stack, "-", trials[0].signal, "-", i), func(t *testing.T) { r.try(t, trials) })
			}
		})
	}
	r.board.log(t)
	r.board.want(t, "quick", syscall.SIGTERM, harness.Rate{Finished: 40, Of: 40, AtLeast: perSignal}, perSignal) // every eviction must finish
	r.board.want(t, "quick", syscall.SIGKILL, harness.Rate{Finished: 38, Of: 40}, perSignal)
}

func (r *rates) measure(t *testing.T) {
	for _, stack := range rateStacks {
		want := new([2]undisturbed)
		r.want[stack] = want
		t.Run(stack, func(t *testing.T) {
			s := newSlowSite(t, "tofu", stack)
			for day, variable := range days {
				l := s.begin(t, "--var", variable)
				began := time.Now()
				l.AwaitLong(t, "the last change", func() bool { return isComplete(l) })
				want[day] = undisturbed{took: time.Since(began), objects: s.objects()}
				wantExitCode(t, l, 0)
				s.wantEmptyPlan(t, variable)
				t.Logf("%s takes %s, and leaves %q", variable, want[day].took, slices.Compact(slices.Clone(want[day].objects)))
			}
		})
	}
}

var changeBegins = regexp.MustCompile(`: (Creat|Modify|Destroy)ing\.\.\.`)

// begin returns an apply that has just begun its first change.
func (s *site) begin(t *testing.T, flags ...string) *harness.Live {
	urgent := *s.Fixture
	urgent.Binary = tools.Build(t, "./cmd/captf-runner")
	urgent.Env = slices.Concat(s.Env, harness.Relayed)
	l := urgent.Start(t, "apply", s.nextJob(t, flags...)...)
	l.AwaitLong(t, "the first change", func() bool { return changeBegins.MatchString(l.Stdout.String()) })
	return l
}

// giveWay lowers the priority of all runs but those of [site.begin], whose providers would otherwise be starved by
// the plans of the other sites.
func (s *site) giveWay(t *testing.T) {
	script := filepath.Join(t.TempDir(), "nice-runner")
	if err := os.WriteFile(script, []byte("#!/bin/sh\nexec nice "+shell.Quote(s.Binary)+` "$@"`), 0o700); err != nil {
		t.Fatal(err)
	}
	s.Binary = script
	s.Env = append(s.Env, harness.Thrifty...)
}

func isComplete(l *harness.Live) bool { return strings.Contains(l.Stdout.String(), "Apply complete!") }

func (s *site) wantEmptyPlan(t *testing.T, variable string) {
	o := s.Must(t, 0, "plan", "--var", variable, "--plan-key-file", s.PlanKey(t))
	if len(o.Result.Plan.Resources) > 0 {
		t.Errorf("the plan is not empty\n%s", o)
	}
}

// try runs the trials of one site. The second day needs another site if the first has ended wrong.
func (r *rates) try(t *testing.T, trials []trial) {
	s := newSlowSite(t, trials[0].runtime, trials[0].stack)
	if trials[0].day == 1 {
		s.Must(t, 0, "apply", "--var", days[0])
	}
	finished := true
	for _, trial := range trials {
		if finished {
			finished = r.interrupt(t, s, trial)
		} else {
			r.postpone(trial)
		}
	}
}

func (r *rates) postpone(later trial) {
	r.mu.Lock()
	defer r.mu.Unlock()
	later.share = r.random.Float64()
	r.again = append(r.again, []trial{later})
}

// interrupt runs one trial, and reports whether its apply has finished.
func (r *rates) interrupt(t *testing.T, s *slowSite, trial trial) (finished bool) {
	want := r.want[trial.stack][trial.day]
	moment := time.Duration(trial.share * float64(want.took)).Round(time.Millisecond)
	flags := []string{"--var", days[trial.day]}
	approved := s.approve(t, flags...)
	l := s.begin(t, approved...)
	time.Sleep(moment)
	if isComplete(l) { // that would count as a success
		wantExitCode(t, l, 0)
		r.postpone(trial)
		return true
	}
	s.signal = trial.signal
	s.end(t, l)
	time.Sleep(writeTime) // for the requests that are under way
	t.Logf("%s, %s, %s, %s after %s", trial.stack, days[trial.day], trial.runtime, trial.signal, moment)
	again := s.retryOf(t, flags, approved, func() int { return int(s.writes.Load()) })
	again.wantUndisturbed = func() {
		if s.cloud != nil { // moto's default VPC and subnets are foreign objects of the same types as ours
			s.wantForeignKept(t, s.world(t), s.stored(t))
		}
		s.wantEmptyPlan(t, days[trial.day])
		if diff := cmp.Diff(want.objects, s.objects()); diff != "" {
			t.Errorf("objects (-undisturbed +resumed):\n%s", diff)
		}
	}
	again.judge(t, func(v verdict) {
		if v.ending != finishedAlone {
			t.Logf("the first run:\n%s", l.Stdout)
		}
		r.board.add(trial.stack, trial.signal, v)
	})
	return !t.Failed()
}
