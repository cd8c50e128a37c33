//go:build matrix && torture

package cloud

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/address"
)

// notice is the time between SIGTERM and SIGKILL that GKE gives the pods of a spot node, whatever they ask for.
const notice = 15 * time.Second

// liveWorld is what a stack of testdata/rates manages, as seen without the runner.
type liveWorld interface {
	// slowDown ends the first day, on which every change is quick.
	slowDown()
	// values describes what the world has received, by resource. It leaves out what differs from one apply to the next.
	values(t *testing.T) map[string]string
	// writeCount returns the number of writes so far.
	writeCount() int
	// unready returns the resources that were not ready when a dependent was written.
	unready() []string
}

// liveStack is a stack whose second day is interrupted.
type liveStack struct {
	name             string
	evictions, kills int
	// halfUnapproved leaves the approval out of every second trial with each runtime.
	halfUnapproved bool
	// worlds starts what all sites share, and returns the function that gives a site its world.
	worlds func(*testing.T) func(*testing.T, *site) liveWorld
}

// liveRow has the stacks whose trials are published as one rate for each signal.
type liveRow struct {
	name             string
	evictions, kills harness.Rate
	stacks           []liveStack
}

// A trial costs four times as much with the aws provider as with the others, so its stack has fewer trials.
var liveRows = []liveRow{
	{"slow changes", harness.Rate{Finished: 32, Of: 32}, harness.Rate{Finished: 16, Of: 16}, []liveStack{
		{"databases", 8, 4, true, func(*testing.T) func(*testing.T, *site) liveWorld { return startDatabases }},
		{"release", 16, 8, false, func(*testing.T) func(*testing.T, *site) liveWorld { return startRelease }},
		{"rollout", 8, 4, true, func(*testing.T) func(*testing.T, *site) liveWorld { return startRollout }},
	}},
	{"credentials", harness.Rate{Finished: 14, Of: 16}, harness.Rate{Finished: 6, Of: 32}, []liveStack{
		{"credentials", 16, 32, false, shareServices},
	}},
}

// liveRates runs all trials at once, because they mostly sleep.
func liveRates(t *testing.T) {
	var stacks sync.WaitGroup
	defer stacks.Wait()
	starting := make(chan struct{}, runtime.NumCPU())
	for _, row := range liveRows {
		var board scoreboard
		var evictions, kills int
		for _, stack := range row.stacks {
			evictions, kills = evictions+stack.evictions, kills+stack.kills
			stacks.Go(func() {
				t.Run(stack.name, (&liveSeries{liveStack: stack, board: &board, starting: starting, measured: make(chan struct{})}).run)
			})
		}
		t.Cleanup(func() {
			board.log(t)
			board.want(t, row.name, syscall.SIGTERM, row.evictions, evictions)
			board.want(t, row.name, syscall.SIGKILL, row.kills, kills)
		})
	}
}

// liveSeries has the trials of one stack.
type liveSeries struct {
	liveStack
	board *scoreboard
	// starting limits the runs that are planning, so that those which are being stopped get a processor.
	starting chan struct{}
	newWorld func(*testing.T, *site) liveWorld

	measured chan struct{} // closed once the undisturbed apply has ended, or has failed
	took     time.Duration
	want     map[string]string // nil if it has failed
}

type liveSite struct {
	*site
	liveWorld
}

func (r *liveSeries) run(t *testing.T) {
	r.newWorld = r.worlds(t)
	var trials sync.WaitGroup
	defer trials.Wait()
	defer close(r.measured)
	for signal, n := range map[syscall.Signal]int{syscall.SIGTERM: r.evictions, syscall.SIGKILL: r.kills} {
		for i := range n {
			trials.Go(func() {
				t.Run(fmt.Sprintf("%s-%02d", signal, i), func(t *testing.T) { r.try(t, signal, i, n) })
			})
		}
	}
	r.measure(t)
}

// firstDay returns a new site after its first apply. inTurn runs a function once it may use a processor.
func (r *liveSeries) firstDay(t *testing.T, runtime string, inTurn func(func())) liveSite {
	root, err := os.ReadFile("testdata/rates/" + r.name + ".tf")
	if err != nil {
		t.Fatal(err)
	}
	var s liveSite
	var l *harness.Live
	inTurn(func() {
		s.site = newFixture(t, runtime, string(root))
		s.Timeout = time.Hour // it shares the processors with all other trials
		s.useDefaults()
		s.giveWay(t)
		s.liveWorld = r.newWorld(t, s.site)
		l = s.begin(t, "--var", days[0])
	})
	wantExitCode(t, l, 0)
	s.slowDown()
	return s
}

func (r *liveSeries) inTurn(start func()) {
	r.starting <- struct{}{}
	defer func() { <-r.starting }()
	start()
}

// measure runs the undisturbed apply, which all trials wait for.
func (r *liveSeries) measure(t *testing.T) {
	s := r.firstDay(t, "tofu", func(start func()) { start() })
	l := s.begin(t, "--var", days[1])
	began := time.Now()
	l.AwaitLong(t, "the last change", func() bool { return isComplete(l) })
	r.took = time.Since(began)
	o := wantExitCode(t, l, 0)
	values := s.values(t)
	t.Logf("the undisturbed apply takes %s, and leaves %q", r.took.Round(time.Second), values)
	if faults := s.faults(t, values); len(faults) > 0 {
		t.Fatalf("the undisturbed apply is wrong: %q\n%s", faults, o)
	}
	r.want = values
}

// try interrupts an apply in the i-th of n equal parts of its time. If the apply has ended by then, it tries an earlier moment.
func (r *liveSeries) try(t *testing.T, signal syscall.Signal, i, n int) {
	random := rand.New(rand.NewPCG(uint64(signal), uint64(i)))
	share := (float64(i) + random.Float64()) / float64(n)
	isApproved := !r.halfUnapproved || i/2%2 == 0
	for !r.interrupt(t, runtimes[i%2], isApproved, signal, share) {
		share *= 0.9
	}
}

// interrupt runs one trial, and reports whether the signal has come in time.
func (r *liveSeries) interrupt(t *testing.T, runtime string, isApproved bool, signal syscall.Signal, share float64) (inTime bool) {
	s := r.firstDay(t, runtime, r.inTurn)
	flags := []string{"--var", days[1]}
	row := r.name + ", unapproved"
	command := flags
	var approved []string
	if isApproved {
		row = r.name
		r.inTurn(func() { approved = s.approve(t, flags...) })
		command = approved
	}
	<-r.measured
	if r.want == nil {
		t.Skip("the undisturbed apply has failed")
	}
	var l *harness.Live
	r.inTurn(func() { l = s.begin(t, command...) })
	moment := time.Duration(share * float64(r.took)).Round(time.Millisecond)
	time.Sleep(moment)
	if isComplete(l) {
		wantExitCode(t, l, 0)
		return false
	}
	if signal == syscall.SIGTERM {
		_ = l.Cmd.Process.Signal(signal) // it may have ended
		select {
		case <-l.Ended:
		case <-time.After(notice):
		}
	}
	l.KillPod(t)
	time.Sleep(writeTime) // for the requests that are under way

	t.Logf("%s, %s after %s", runtime, signal, moment)
	again := s.retryOf(t, flags, approved, s.writeCount)
	if own, ok := s.liveWorld.(lookout); ok {
		again.lookout = own
	}
	again.wantUndisturbed = func() {
		for resource, fault := range s.faults(t, r.want) {
			t.Errorf("exit 0 with a fault in %s: %s", resource, fault)
		}
	}
	again.judge(t, func(v verdict) {
		if v.ending != finishedAlone {
			t.Logf("the first run:\n%s%s", l.Stdout, l.Stderr)
		}
		r.board.add(row, signal, v)
	})
	return true
}

// faults says what is wrong after an apply of the second day has exited with 0, by resource.
func (s liveSite) faults(t *testing.T, want map[string]string) map[string]string {
	faults := map[string]string{}
	got := s.values(t)
	for resource, value := range got {
		if value != want[resource] || strings.Contains(value, doesNotLogIn) {
			faults[resource] = fmt.Sprintf("it has %q, and after an undisturbed apply %q", value, want[resource])
		}
	}
	for _, resource := range s.unready() {
		faults[resource] = "a dependent was written before it was ready"
	}
	for _, c := range s.Must(t, 0, "plan", "--var", days[1], "--plan-key-file", s.PlanKey(t)).Result.Plan.Resources {
		faults[address.WithoutKeys(c.Address)] = "the next plan is to " + c.Action + " it"
	}
	return faults
}

// doesNotLogIn marks a value that is wrong, even if the undisturbed apply has left it.
const doesNotLogIn = "does not log in"

func login(works bool) string {
	if works {
		return "logs in"
	}
	return doesNotLogIn
}

// liveLog has what every world keeps in the same way.
type liveLog struct {
	mu     sync.Mutex
	slow   bool
	writes int
	early  []string
}

func (l *liveLog) slowDown() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.slow = true
}

func (l *liveLog) writeCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.writes
}

func (l *liveLog) unready() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.early)
}

// countWrite notes a write, and reports whether the second day has begun.
func (l *liveLog) countWrite() (slow bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes++
	return l.slow
}
