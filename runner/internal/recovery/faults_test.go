package recovery

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// failRequest lets the nth request fail. It returns the requests so far.
func (s *stack) failRequest(n int) *[]string {
	var requests []string
	s.fault = func(request string) error {
		if requests = append(requests, request); len(requests) == n {
			return faultyWorld{failing: request}.fault()
		}
		return nil
	}
	return &requests
}

// approve gives the killed run an approval, whose record a recovery has to keep up to date.
func (s *stack) approve() {
	ledger := approval.Ledger{Last: &approval.Apply{Hashes: []string{"hash"}, Root: s.root.ConfigDigest("")}}
	record, configure := &memoryStore{ledger.Stored()}, s.configure
	s.configure = func(r *Recovery) {
		configure(r)
		r.Resumption.Record, r.Resumption.Plan = faultyStore{record, s}, &memoryStore{}
		s.must(r.Resumption.Open(s.t.Context(), false, false))
	}
}

// checkEachFault fails each request of a recovery in turn. That run has to fail, and the next to end as without the fault.
func (all scenarios) checkEachFault(t *testing.T) {
	for name, tt := range all {
		withStack(t, name, func(s *stack) {
			tt.arrange(s)
			s.approve()
			s.kill()
			state, entries, requests := s.state, s.stored.data, s.failRequest(0)
			s.want(tt.exit, tt.objects, tt.log)
			for i, request := range *requests {
				s.t.Logf("request %d fails: %s", i+1, request)
				s.state, s.stored.data = state, entries
				s.failRequest(i + 1)
				s.wantExit(retries)
				s.want(tt.exit, tt.objects, "")
			}
		})
	}
}

func TestNoFailedRequestCostsAnObjectOrAQuestion(t *testing.T) {
	scenarios{
		"a replacement":     {goesOn, "a=1, a=old deposed", "", func(s *stack) { s.replacing(s.created("aws_vm.a", "1")) }},
		"an encrypted plan": {goesOn, "a=1", "", func(s *stack) { s.accepted("aws_vm.a", "1"); s.encrypts = true }},
		"a stop without an identity": {goesOn, "a=1, b=2", "", func(s *stack) {
			b := s.stopped("aws_vm.a", "1")
			s.created("aws_vm.b", "2")
			s.state = bytes.Replace(s.state, []byte(`"status"`), []byte(`"identity": {"id": null}, "status"`), 1)
			s.onPlan = func(step.Command) { b.broken = bytes.Contains(s.state, []byte("identity")) } // no refresh accepts an empty one
		}},
		"a half-provisioned value": {goesOn, "", "", func(s *stack) {
			s.started("terraform_data.a", "1").Provisioning = true
			s.save("terraform_data.a", "1", "")
		}},
		"a lost secret":      {asks, "a=old", "", func(s *stack) { s.replacing(s.key(true)) }},
		"a protected object": {asks, "a=1 tainted", "", func(s *stack) { s.created("aws_vm.a", "1", "deletion_protection", "true").Provisioning = true }},
	}.checkEachFault(t)
}

func TestDestroyThatFailsInItsRecoveryLeavesTheQuestionOfALostSecret(t *testing.T) {
	s := newStack(t)
	s.key(true)
	s.kill()
	state, entries, requests := s.state, s.stored.data, s.failRequest(0)
	s.play(naming.Destroy)
	for i := range *requests {
		s.state, s.stored.data = state, entries
		s.failRequest(i + 1)
		s.play(naming.Destroy)
		s.wantExit(asks)
	}
}

func TestFailedJobIsOnRecordBeforeTheStateChanges(t *testing.T) {
	afterKillAndStop(t, func(t *testing.T, cutOff cutOffCreate, untouched string) {
		scenarios{"the record is unavailable": {retries, untouched, "", func(s *stack) {
			s.asJob(cutOff, "Failed")
			s.approve()
			s.atPlan(2, func() { s.failRequest(1) })
		}}}.check(t)
	})
}

func TestEditByAPersonSettlesNothingAfterAFailedRequest(t *testing.T) {
	for _, edit := range []func(*stack) (*result.Result, string){(*stack).restore, (*stack).importByHand} {
		s := newStack(t)
		s.started("aws_vm.a", "1")
		s.kill()
		entries := s.stored.data
		for i := range 3 { // the lock, the state and the journal
			s.failRequest(i + 1)
			if res, _ := edit(s); res.Succeeded() || !bytes.Equal(s.stored.data, entries) {
				t.Errorf("request %d: exit %d, with the journal %s", i+1, res.ExitCode(), s.stored.data)
			}
		}
	}
}

func TestRunWithoutTheRightToItsJournalWarns(t *testing.T) {
	_, log := newWorld(t).call(naming.Apply, func(r *Recovery) error { return r.tolerate(failure.New(result.ReasonRBAC, "", os.ErrPermission)) })
	if !strings.Contains(log, "no journal") {
		t.Errorf("the log is %q", log)
	}
}

// refusingStore refuses to load the journal until a given time.
type refusingStore struct {
	journal.Store
	until time.Time
}

func (r refusingStore) Load(ctx context.Context) ([]byte, string, error) {
	if time.Now().Before(r.until) {
		return nil, "", failure.New(result.ReasonRBAC, "", os.ErrPermission)
	}
	return r.Store.Load(ctx)
}

func TestRefusedJournalStopsAChange(t *testing.T) {
	refusedFor := func(d time.Duration, op naming.Op, onUnknown naming.OnUnknown) func(*stack) {
		return func(s *stack) {
			s.created("aws_vm.a", "1")
			s.op, s.onUnknown = op, onUnknown
			s.configure = func(r *Recovery) {
				r.Recorder.Journal.Store = refusingStore{r.Recorder.Journal.Store, time.Now().Add(d)}
			}
		}
	}
	const stops = "cannot tell what an earlier one has created"
	scenarios{
		"an apply":         {result.ExitFailed, "", stops, refusedFor(time.Hour, naming.Apply, "")},
		"a destroy":        {result.ExitFailed, "", stops, refusedFor(time.Hour, naming.Destroy, "")},
		"a short refusal":  {goesOn, "a=1", "", refusedFor(15*time.Second, naming.Apply, "")},
		"told to continue": {goesOn, "", "no journal", refusedFor(time.Hour, naming.Apply, naming.OnUnknownContinue)},
		"a plan":           {goesOn, "", "no journal", refusedFor(time.Hour, naming.Plan, "")},
		"a drift check":    {goesOn, "", "no journal", refusedFor(time.Hour, naming.Drift, "")},
	}.check(t)
}
