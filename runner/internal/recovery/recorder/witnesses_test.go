package recorder

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/witness"
	"github.com/captf/captf-runner/runner/journal"
)

func TestOpenCreateWithOneWitnessIsUnknown(t *testing.T) {
	const at = "aws_vpc.a"
	for _, c := range []struct {
		inLog bool
		text  []string
		then  journal.Status
	}{
		{true, []string{"apply_start"}, journal.Started},
		{false, []string{"apply_start"}, journal.Unknown},
		{true, nil, journal.Unknown},
		{false, []string{"apply_start", "provision_start"}, journal.Started},
		{false, []string{"apply_start", "apply_complete"}, journal.Created},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startStep(t)
			for _, kind := range c.text {
				s.create(kind, at)
			}
			if c.text != nil {
				s.recording.sight(at, false)
			}
			if c.inLog {
				s.recording.sight(at, true)
			}
			early, _ := s.stored(t)
			time.Sleep(time.Second)
			if late, _ := s.stored(t); early.Entries[0].Status == journal.Unknown || !early.Busy || late.Entries[0].Status != c.then {
				t.Errorf("%+v: the journal has %+v, and then %+v", c, early.Entries, late.Entries)
			}
		})
	}
}

func TestCommandWithoutALogRunsWithJSON(t *testing.T) {
	a := newApply(t, "null", terraform)
	a.command.Witness = new(witness.Reader)
	must(t, os.Mkdir(a.Dir.Path+"/.debug-log", 0o700))
	a.Record(t.Context(), &a.command)(step.Outcome{}, Ending{})
	if a.command.Witness != nil || a.command.Override != nil {
		t.Errorf("the command is %+v", a.command)
	}
}

func TestCallersPullMayBeSlowAndWarnsIfItFails(t *testing.T) {
	t.Parallel()
	a := newApply(t, "null", terraform)
	a.Backend, a.Steps.Caller = backend.Opaque{}, &step.Caller{}
	a.Steps.Runtime.Command = []string{"sh", "-c", `sleep 5.2; echo '{"serial": 3}'`}
	if got := a.stateVersion(t.Context(), &a.command); got.Serial != 3 || a.log.Len() > 0 {
		t.Errorf("the version is %+v\n%s", got, &a.log)
	}
	a.Steps.Runtime.Command = []string{"false"}
	a.stateVersion(t.Context(), &a.command)
	a.wantLog(t, "could not be read before the apply")
}
