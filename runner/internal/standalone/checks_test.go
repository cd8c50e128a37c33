package standalone

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func (s stack) giveToLauncher() {
	s.Put("secrets", fakeapi.Object{Name: naming.AppliedSecret(s.suffix), Annotations: map[string]string{rootslot.Annotation: `{"byHand":true}`}})
}

func (s stack) giveToController() {
	s.putState(plain(1, "l", resource), metav1.OwnerReference{Kind: "Workspace", Name: "prod"})
}

func (s stack) loseState() {
	s.putState(plain(2, "l", resource))
	s.enter(naming.Apply)
	delete(s.Objects, s.stateKey())
}

func (s stack) addTwin() {
	s.putState(plain(1, "l", resource))
	twin := s.Objects[s.stateKey()]
	twin.Name, twin.Labels = naming.StateSecret("twin", 0), naming.BackendSelector("twin", map[string]string{naming.LabelManaged: "true"})
	s.Put("secrets", twin)
}

func (s stack) putReadersState() {
	s.putState(plain(1, "new", ""))
	left := s.Objects[s.stateKey()]
	left.Labels = naming.BackendSelector(s.suffix, nil)
	s.Put("secrets", left)
}

func TestRefusedRunChangesNothing(t *testing.T) {
	for name, row := range map[string]struct {
		prepare              func(stack)
		reason               result.Reason
		isOthers, isRecorded bool
	}{
		"a launcher's":   {prepare: stack.giveToLauncher, reason: result.ReasonUsage, isOthers: true},
		"a controller's": {prepare: stack.giveToController, reason: result.ReasonUsage, isOthers: true},
		"lost":           {prepare: stack.loseState, reason: result.ReasonStateDamaged, isRecorded: true},
		"lost, and read": {prepare: func(s stack) { s.loseState(); s.putReadersState() }, reason: result.ReasonStateDamaged, isRecorded: true},
		"with a twin":    {prepare: stack.addTwin, isRecorded: true},
		"with a namesake": {reason: result.ReasonUsage, prepare: func(s stack) {
			s.Put("secrets", fakeapi.Object{Name: "other", Labels: naming.StateSelector("prod")})
		}},
		"unread":    {reason: result.ReasonRBAC, prepare: func(s stack) { s.Fail("GET secrets/"+naming.AppliedSecret(s.suffix), http.StatusForbidden) }},
		"no access": {reason: result.ReasonUsage, prepare: func(s stack) { s.location.Cluster = nil }},
	} {
		s := newStack(t)
		row.prepare(s)
		j, op := s.open(naming.Destroy)
		s.Requests = nil
		err := j.Enter(t.Context())
		j.BackUp(t.Context(), op, false)
		if err == nil || failure.ReasonOf(err) != row.reason || j.IsOthers != row.isOthers {
			t.Errorf("%s: somebody else's: %t: %v", name, j.IsOthers, err)
		}
		if slices.ContainsFunc(s.Requests, func(request string) bool { return !strings.HasPrefix(request, "GET") }) {
			t.Errorf("%s: it has written: %q", name, s.Requests)
		}
		j.Record(&result.Result{})
		if got := slices.ContainsFunc(s.runs(), func(r history.Run) bool { return r.UID == j.ID && r.Untouched }); got != row.isRecorded {
			t.Errorf("%s: recorded: %t", name, got)
		}
	}
}

func TestRunThatEndsBeforeItsTurnIsRecordedOnlyOnItsOwnStack(t *testing.T) {
	s := newStack(t)
	for range 2 {
		j, _ := s.open(naming.Refresh)
		j.Record(&result.Result{})
		if len(s.runs()) != 1 {
			t.Errorf("the history is %+v", s.runs())
		}
		s.giveToLauncher()
	}
}

func TestStateOfAReaderIsClaimed(t *testing.T) {
	s := newStack(t)
	s.putReadersState()
	s.enter(naming.Plan)
	if labels := s.Objects[s.stateKey()].Labels; labels[naming.LabelOwnerName] != "prod" {
		t.Errorf("its labels are %v", labels)
	}
}

func TestStackIsCheckedAgainBeforeEachChange(t *testing.T) {
	for name, change := range map[string]func(stack){
		"a launcher has come":   stack.giveToLauncher,
		"a controller has come": stack.giveToController,
		"it cannot be read":     func(s stack) { s.Fail("GET secrets", http.StatusForbidden) },
	} {
		s := newStack(t)
		j, _ := s.enter(naming.Apply)
		change(s)
		before := len(s.Objects)
		if admitted, taken := j.Custodian().Admit(t.Context()), j.Custodian().Take(t.Context()); admitted == nil || taken == nil || len(s.Objects) != before {
			t.Errorf("%s: %v and %v, with %d objects of %d", name, admitted, taken, len(s.Objects), before)
		}
	}
}

func TestJobOutdatesTheRootOfALaunchOnItsStack(t *testing.T) {
	s := newStack(t)
	first, _ := s.enter(naming.Apply)
	first.Record(&result.Result{Op: "apply"})
	s.giveToLauncher()
	j, _ := s.enter(naming.Apply)
	root := "secrets/" + naming.AppliedSecret(s.suffix)
	s.Fail("DELETE "+root, http.StatusForbidden)
	if j.Take(t.Context()) == nil {
		t.Error("the run goes on beside a root that it could not delete")
	}
	s.Fail("", 0)
	if err := j.Take(t.Context()); err != nil || s.Has(root) {
		t.Errorf("the root is left: %v", err)
	}
}

func TestDriftIsNotSavedInAControllersState(t *testing.T) {
	for name, row := range map[string]struct {
		change       func(stack)
		saves, fails bool
	}{
		"a launcher's":   {change: stack.giveToLauncher, saves: true},
		"a controller's": {change: stack.giveToController},
		"unread":         {change: func(s stack) { s.Fail("GET secrets", http.StatusForbidden) }, fails: true},
	} {
		s := newStack(t)
		j, _ := s.enter(naming.Drift)
		row.change(s)
		if saves, err := j.MaySaveDrift(t.Context()); saves != row.saves || (err != nil) != row.fails {
			t.Errorf("%s: %t, %v", name, saves, err)
		}
	}
}
