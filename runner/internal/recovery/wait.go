package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

const (
	// The pauses between two looks at an object that is busy. Each look is a plan.
	firstPoll   = 3 * time.Second
	longestPoll = 30 * time.Second
	// cloudWait limits a wait for a cloud. A Kubernetes workload has the timeout of its resource instead.
	cloudWait = time.Hour
	// maxFailedReads is how many looks in a row may fail.
	maxFailedReads = 4
	// reminder is the time after which a run says again what it waits for, although nothing has changed.
	reminder = time.Minute
)

// The causes with which a wait gives up.
var (
	errWaitedTooLong = errors.New("the cloud is still busy after an hour")
	errReadsFail     = errors.New("the reads of a status keep failing")
)

// wait follows the statuses of some objects until none of them is busy.
type wait struct {
	addresses map[string]bool
	deadline  time.Time // zero if the looks keep the time themselves

	wasBusy     map[string]bool
	failedReads int
	said        string
	saidAt      time.Time
}

func newWait(addresses map[string]bool, deadline time.Time) *wait {
	return &wait{addresses: addresses, deadline: deadline, wasBusy: map[string]bool{}}
}

// see takes in a look, and returns the objects that are still to be waited for, each with its status. The error says
// why the wait ends although there are some.
func (w *wait) see(p importPlan, now time.Time) (open []string, err error) {
	anyBusy := false
	for _, at := range slices.Sorted(maps.Keys(w.addresses)) {
		status := p.statuses[at]
		switch {
		case status.Phase == provider.Busy:
			anyBusy = true
			w.wasBusy[at] = true
			open = append(open, at+" ("+status.Text+")")
		case status.Phase == provider.Unanswered, status.Phase == provider.Unread && w.wasBusy[at] && p.failedToRead(at):
			open = append(open, at+" (it could not be read)")
		}
	}
	w.failedReads++
	if anyBusy || len(open) == 0 { // a busy cluster may be why another object cannot be read
		w.failedReads = 0
	}
	switch {
	case w.failedReads >= maxFailedReads:
		return open, errReadsFail
	case anyBusy && !w.deadline.IsZero() && now.After(w.deadline):
		return open, errWaitedTooLong
	}
	return open, nil
}

// isNews reports whether a line about the open objects is due.
func (w *wait) isNews(open string, now time.Time) bool {
	if open == w.said && now.Sub(w.saidAt) < reminder {
		return false
	}
	w.said = open
	w.saidAt = now
	return true
}

// failedToRead reports whether a plan has failed before it could show an object, or that there is none.
func (p importPlan) failedToRead(at string) bool {
	_, shown := p.changes[at]
	return !shown && len(p.errors) > 0 && !p.missing(at)
}

// awaitReady repeats a plan until the cloud is no longer busy with an object at one of these addresses, and
// returns the last plan. Before that a new object lacks values such as its address, and its dependents would get null.
func (r *Recovery) awaitReady(ctx context.Context, addresses map[string]bool, p importPlan, again func() (importPlan, error)) (importPlan, error) {
	return r.await(ctx, newWait(addresses, time.Now().Add(cloudWait)), p, again)
}

// await looks again until a wait is over, and returns the last look.
func (r *Recovery) await(ctx context.Context, w *wait, p importPlan, again func() (importPlan, error)) (importPlan, error) {
	pauses := timeout.Backoff(firstPoll, longestPoll)
	forgetPolls := r.Steps.Report.MarkSteps()
	for {
		open, err := w.see(p, time.Now())
		if err != nil {
			return p, r.gaveUp(err, open, p)
		}
		if len(open) == 0 {
			return p, nil
		}
		names := strings.Join(open, ", ")
		if w.isNews(names, time.Now()) {
			const text = "waiting for objects that are not ready yet"
			r.Steps.Console.Info(text, "resources", names, "if one is stuck", "correct it in its cloud, or delete it if the earlier run was creating it")
			r.Steps.Console.Notify("Progress", text+": "+some(open))
		}
		if !timeout.Pause(ctx, r.Steps.Stop, pauses.NextBackOff()) {
			return p, failure.Interrupted(r.Steps.Stop, step.Recover, "no resource was changed, because the run was still waiting for "+some(open))
		}
		forgetPolls()
		p, err = again()
		if err != nil {
			return p, err
		}
	}
}

// gaveUp returns the failure of a wait that may succeed when it is repeated, and shows the errors of its last look.
func (r *Recovery) gaveUp(why error, open []string, last importPlan) error {
	var texts []string
	var stop cause.Stop
	for _, d := range last.errors {
		texts = append(texts, d.Text())
	}
	for _, at := range slices.Sorted(maps.Keys(last.statuses)) {
		status := last.statuses[at]
		if status.Phase == provider.Unanswered && status.Text != "" {
			texts = append(texts, status.Text)
		}
		if status.Phase == provider.Busy {
			stop.Objects = append(stop.Objects, cause.Object{Kind: cause.Busy, Address: at})
		}
	}
	for _, text := range texts {
		r.Steps.Console.Print(text)
	}
	err := fmt.Errorf("no resource was changed, because %w: %s; try again later", why, some(open))
	return &failure.Error{Kind: result.KindInterrupted, Step: step.Recover, Err: err, Cause: stop, Tail: strings.Join(append([]string{err.Error()}, texts...), "\n")}
}
