package recovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

const listedMetadata = "objects.value.0.metadata."

// listedAs gives the object of a create a UID, and lets the provider list it. It was made this long after the create
// began, and the run has lived for five seconds.
func (s *stack) listedAs(b *block, after time.Duration, managers ...string) *block {
	s.killed.LastWrite = began.Add(5 * time.Second)
	b.object["metadata.0.uid"] = "u"
	s.listed = attributes{listedMetadata + "uid": "u", listedMetadata + "creationTimestamp": began.Add(after).Format(time.RFC3339)}
	for i, manager := range managers {
		s.listed[listedMetadata+"managedFields."+string(rune('0'+i))+".manager"] = manager
	}
	return b
}

func (s *stack) madeAfter(after time.Duration) *block {
	return s.listedAs(s.configMap("a", "a"), after, "HashiCorp")
}

func TestAgeAndFieldManagerCountAsAReceipt(t *testing.T) {
	const imported = "WARN.*made during its interrupted create.*id=old/a"
	const aged = `it may be old/a \(made at `
	own := func(s *stack) *block { return s.madeAfter(time.Second) }
	scenarios{
		"all holds":              {goesOn, "a=old/a", imported, func(s *stack) { own(s) }},
		"the earliest time":      {goesOn, "a=old/a", imported, func(s *stack) { s.madeAfter(-2 * time.Second) }},
		"the latest time":        {goesOn, "a=old/a", imported, func(s *stack) { s.madeAfter(7 * time.Second) }},
		"a controller has added": {goesOn, "a=old/a", imported, func(s *stack) { s.listedAs(s.configMap("a", "a"), 0, "other", "HashiCorp") }},
		"not seen to begin":      {goesOn, "a=old/a", imported, func(s *stack) { s.unseen(s.madeAfter(5 * time.Second)) }},

		"too early":         {asks, "", "older than the create", func(s *stack) { s.madeAfter(-3 * time.Second) }},
		"too late":          {asks, "", aged, func(s *stack) { s.madeAfter(8 * time.Second) }},
		"an older journal":  {asks, "", aged, func(s *stack) { own(s); s.killed.LastWrite = time.Time{} }},
		"another program":   {asks, "", "another program.*" + aged, func(s *stack) { s.listedAs(s.configMap("a", "a"), 0, "kubectl") }},
		"no field managers": {asks, "", noProof + "; " + aged, func(s *stack) { s.listedAs(s.configMap("a", "a"), 0) }},
		"another value":     {asks, "", "planned size.*" + aged, func(s *stack) { own(s).object["size"] = "2" }},
		"a hidden value":    {asks, "", aged, func(s *stack) { own(s).arguments["data_wo_revision"] = "1" }},
		"other inputs":      {asks, "", aged, func(s *stack) { own(s); s.killed.Inputs = "other" }},
		"a failed create":   {asks, "", "had failed.*" + aged, func(s *stack) { own(s).Failed = true }},
		"a destroy":         {asks, "", aged, func(s *stack) { own(s); s.op = naming.Destroy }},
		"provisioners":      {asks, "", acceptingReplaces, func(s *stack) { own(s).provisioned = true }},
		"a trigger":         {asks, "", acceptingReplaces, func(s *stack) { own(s).triggered = true }},
		"a newer namesake":  {asks, "", "it may be old/a\n", func(s *stack) { own(s).object["metadata.0.uid"] = "earlier" }},
		"no right to list":  {asks, "", "(?s)customresourcedefinitions.*it may be old/a\n", func(s *stack) { own(s); s.listed = nil }},
		"a dependency is replaced": {asks, "b=", aged, func(s *stack) {
			own(s).needs = "kubernetes_secret.b"
			s.blocks = slices.Insert(s.blocks, 0, &block{})
			s.blocks[0].Address = "kubernetes_secret.b"
			s.save("kubernetes_secret.b", "", "")
			s.configure = func(r *Recovery) { r.Steps.Args.Replace = []string{"kubernetes_secret.b"} }
		}},
	}.check(t)
}

func TestAgeLimitsAdoptionByName(t *testing.T) {
	const byName = "only because it has the planned name"
	with := func(after time.Duration, managers ...string) func(*stack) {
		return func(s *stack) { s.listedAs(s.configMap("a", "a"), after, managers...); s.configure = adoptByName }
	}
	scenarios{
		"a clock that is behind": {goesOn, "a=old/a", byName, with(-10*time.Minute, "HashiCorp")},
		"a clock that is ahead":  {goesOn, "a=old/a", byName, with(time.Hour, "HashiCorp")},
		"no field managers":      {goesOn, "a=old/a", byName, with(0)},
		"no right to list":       {goesOn, "a=old/a", byName, func(s *stack) { with(-time.Hour)(s); s.listed = nil }},
		"an old object":          {asks, "", "over ten minutes older", with(-10*time.Minute-time.Second, "HashiCorp")},
		"that of a manifest":     {asks, "", "another program", with(0, "Terraform")},
	}.check(t)
}

func TestNamespaceThatIsImportedForItsAgeIsNotNew(t *testing.T) {
	for name, isKilledAgain := range map[string]bool{"in this run": false, "after a second kill": true} {
		withStack(t, name, func(s *stack) {
			s.listedAs(s.started(newNamespace, "new", "metadata.0.name", "new"), 0, "HashiCorp")
			s.started("kubernetes_secret.a", "new/a", "metadata.0.namespace", "new", "metadata.0.name", "a").needs = newNamespace
			s.kill()
			if isKilledAgain {
				s.fault = func(request string) error { return map[string]error{step.StatePush: errors.New("killed")}[request] }
				s.play(s.op)
				s.fault = func(string) error { return nil }
			}
			s.want(asks, "n=new", "kubernetes_secret.a: "+noProof)
			s.want(asks, "n=new", "kubernetes_secret.a: "+noProof)
		})
	}
}

func TestObjectOfAnotherProgramIsNotInTheListThatOneCommandAccepts(t *testing.T) {
	for manager, wantListed := range map[string]int{"HashiCorp": 3, "kubectl": 2} {
		withStack(t, manager, func(s *stack) {
			s.listedAs(s.configMap("a", "a"), time.Minute, manager)
			s.configMap("b", "b")
			s.configMap("c", "c")
			s.kill()
			_, log := s.play(s.op)
			_, command, _ := strings.Cut(log, "--import")
			command, _, _ = strings.Cut(command, "\n")
			if strings.Count(command, "=old/") != wantListed {
				s.t.Errorf("want %d objects in one command\n%s", wantListed, log)
			}
		})
	}
}

func TestMetadataTakesOnePlanAndOnlyIfItIsNeeded(t *testing.T) {
	for name, tt := range map[string]struct {
		arrange func(*stack)
		plans   int
	}{
		"two objects":    {func(s *stack) { s.configMap("a", "a"); s.configMap("b", "b") }, 1},
		"no such object": {func(s *stack) { s.configMap("a", "a").cloud = nil }, 0},
		"another type":   {func(s *stack) { s.namesake("pg_role.a") }, 0},
		"a new namespace": {func(s *stack) {
			s.inNewNamespace("kubernetes_secret.a", "new/a", "metadata.0.namespace", "new", "metadata.0.name", "a")
		}, 0},
	} {
		withStack(t, name, func(s *stack) {
			tt.arrange(s)
			plans := 0
			s.onLookup = func(c step.Reading) {
				plans++
				blocks, err := os.ReadFile(s.dir.Root + "/captf_recovery_lookups.tf.json")
				if !slices.Contains(c.Env, "TF_LOG=off") || !strings.Contains(string(blocks), `"field_selector":"metadata.name=b"`) {
					s.t.Errorf("it lists with %q and %s (%v)", c.Env, blocks, err)
				}
			}
			s.kill()
			s.play(s.op)
			if plans != tt.plans {
				s.t.Errorf("%d plans list objects", plans)
			}
		})
	}
}

// The provider may not list here. That matters only for an object that the runner's own client cannot read.
func TestRightsToListAreAdvisedOnlyIfTheyCanHelp(t *testing.T) {
	for name, tt := range map[string]struct {
		uid      string
		isNeeded bool
	}{
		"an object of the runner's cluster":  {"u", false},
		"a namesake in the runner's cluster": {"other", true},
	} {
		withStack(t, name, func(s *stack) {
			s.madeAfter(time.Hour)
			s.listed = nil
			s.configure = func(r *Recovery) {
				r.Waits.GetObject = func(context.Context, string, string, string, string) ([]byte, error) {
					return fmt.Appendf(nil, `{"metadata": {"uid": %q, "creationTimestamp": %q}}`, tt.uid, began.Add(time.Hour).Format(time.RFC3339)), nil
				}
			}
			hasListed := false
			s.onLookup = func(step.Reading) { hasListed = true }
			s.kill()
			res, log := s.play(s.op)
			if res.Error == nil {
				s.t.Fatalf("want a question\n%s", log)
			}
			if hasListed != tt.isNeeded || strings.Contains(log, advice.ListRights) != tt.isNeeded || strings.Contains(log, "got no list") != tt.isNeeded {
				s.t.Errorf("the provider was asked: %t; want that, and the advice, to be %t\n%s", hasListed, tt.isNeeded, log)
			}
		})
	}
}
