package recovery

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Each case adds a third question to two plain ones. The run with --adopt-by-name is the judge of that advice.
func TestListHasOnlyObjectsThatLackAProof(t *testing.T) {
	role := func(s *stack) *block { return s.started("pg_role.c", "x", "name", "x") }
	madeAfter := func(d time.Duration) func(*stack) {
		return func(s *stack) { role(s).object["created_at"] = began.Add(d).Format(time.RFC3339) }
	}
	for name, tt := range map[string]struct {
		isListed bool
		log      string
		arrange  func(*stack)
	}{
		"without an age":    {true, `pg_role.c: x \(age unknown\)`, func(s *stack) { role(s) }},
		"with an age":       {true, `pg_role.c: x \(made at `, madeAfter(time.Second)},
		"not seen to begin": {true, "", func(s *stack) { s.unseen(role(s)) }},
		"a hidden step":     {true, "", func(s *stack) { s.started("aws_security_group.c", "x", "name", "x") }},
		"an unused secret":  {true, "", func(s *stack) { role(s).hasSecret = true }},
		"another kind with its ID": {true, "", func(s *stack) {
			s.blocks[0].object["metadata.0.uid"] = "1"
			b := s.configMap("c", "a")
			b.Address, b.object["metadata.0.uid"] = "kubernetes_service.c", "2"
		}},

		"older":           {false, olderThanCreate, madeAfter(-time.Hour)},
		"much newer":      {false, `it may be x \(made at `, madeAfter(time.Hour)},
		"a colleague's":   {false, "planned size; it may be old/c", func(s *stack) { s.configMap("c", "c").object["size"] = "2" }},
		"other values":    {false, "it lacks the planned size", func(s *stack) { role(s).object["size"] = "2" }},
		"a missing tag":   {false, "it lacks the planned tags.a", func(s *stack) { role(s).arguments["tags.a"] = "b" }},
		"a failed create": {false, "the create had failed", func(s *stack) { role(s).Failed = true }},
		"provisioners":    {false, acceptingReplaces, func(s *stack) { role(s).provisioned = true }},
		"a trigger":       {false, acceptingReplaces, func(s *stack) { role(s).triggered = true }},
		"an unread value": {false, acceptingReplaces, func(s *stack) { role(s).replacedFor = "seed" }},
		"--replace":       {false, acceptingReplaces, func(s *stack) { role(s).Address = "pg_role.forced" }},
		"a predecessor":   {false, "deletes the object that it succeeds", func(s *stack) { s.replacing(role(s)) }},
		"masked":          {false, "captf doctor STACK", func(s *stack) { s.configMap("c", "hunter2") }},
		"a shared ID":     {false, "its ID also fits pg_role.d", func(s *stack) { role(s); role(s).Address = "pg_role.d" }},
		"a value that no update changes": {false, "refuses its --import until the root has its size", func(s *stack) {
			b := role(s)
			b.object["size"], b.replacedFor = "2", "size"
		}},
		"a lost secret": {false, "cannot read its secret", func(s *stack) {
			b := role(s)
			b.hasSecret, b.secretIsUsed = true, true
		}},
		"a replaced dependency": {false, "may be replaced with", func(s *stack) {
			s.started("pg_role.forced", "1")
			s.save("pg_role.forced", "1", "")
			role(s).needs = "pg_role.forced"
		}},
		"a stop": {false, acceptingStops, func(s *stack) {
			s.started("aws_instance.c", "x", "name", "x").updates = true
			s.blocks[2].arguments["user_data"] = "new"
		}},
	} {
		withStack(t, name, func(s *stack) {
			s.configMap("a", "a")
			s.configMap("b", "b")
			tt.arrange(s)
			adopts := false
			s.configure = func(r *Recovery) {
				r.AdoptByName, r.AdvisesByName = adopts, !adopts
				r.Steps.Console.Secrets.Add("hunter2")
				r.Steps.Args.Replace = []string{"pg_role.forced"}
			}
			s.kill()
			imports := map[bool]string{true: "{3}", false: "{2}"}[tt.isListed]
			s.want(asks, s.objects(), `accept them: ( --import \S+)`+imports+"\n  to reject one")
			stop := cause.Decode(s.want(asks, s.objects(), tt.log).Error.Cause)
			if !stop.Objects[0].Listed || stop.Objects[2].Listed != tt.isListed {
				s.t.Errorf("the cause is %+v", stop)
			}
			_, log := s.play(s.op)
			adopts = true
			res, _ := s.play(s.op)
			if ends := res.ExitCode() == goesOn; stop.ByName != ends || (strings.Count(log, "--adopt-by-name") == 1) != ends {
				s.t.Errorf("the flag ends the questions: %t\n%s", ends, log)
			}
		})
	}
}

func TestTwoVersionsOfAKindShareAnObject(t *testing.T) {
	withStack(t, "", func(s *stack) {
		s.configMap("a", "a")
		s.configMap("b", "a").Address = "kubernetes_config_map_v1.b"
		s.kill()
		s.want(asks, "", "its ID also fits kubernetes_config_map.a")
	})
}

func TestCauseSaysHowAnObjectInANewNamespaceDiffers(t *testing.T) {
	withStack(t, "", func(s *stack) {
		s.inNewNamespace("kubernetes_secret.a", "new/a", "metadata.0.namespace", "new", "metadata.0.name", "a").object["size"] = "2"
		s.kill()
		if text := string(s.want(asks, "n=new", "").Error.Cause); !strings.Contains(text, "planned size") {
			t.Error(text)
		}
	})
}

func TestChangedRootGetsNoList(t *testing.T) {
	withStack(t, "", func(s *stack) {
		s.configMap("a", "a")
		s.configMap("b", "b")
		s.killed.Inputs = "other"
		s.kill()
		s.want(asks, "", "accept old/a(?s:.*)accept old/b")
	})
}

func TestLongListIsNeverCut(t *testing.T) {
	withStack(t, "", func(s *stack) {
		const objects = 80
		for i := range objects {
			s.configMap(fmt.Sprint("a", i), fmt.Sprint(strings.Repeat("n", 200), i, "z"))
		}
		s.kill()
		res, log := s.play(s.op)
		if n := strings.Count(log, "--import kubernetes_config_map"); n != objects || strings.Contains(log, "--adopt-by-name") {
			t.Errorf("the log has %d imports\n%s", n, log)
		}
		short, err := result.Decode(result.EncodeMax(res, result.MaxSize))
		s.must(err)
		if stop := cause.Decode(short.Error.Cause); stop == nil || len(stop.Objects)+stop.More != objects {
			t.Errorf("the termination message has the cause %s", short.Error.Cause)
		}
	})
}

func TestQuestionSaysThatAMachineWouldBeReplaced(t *testing.T) {
	const azure, openStack = "azurerm_linux_virtual_machine.node", "openstack_compute_instance_v2.node"
	for name, tt := range map[string]struct {
		warns   bool
		arrange func(*stack)
	}{
		"Azure":             {true, func(s *stack) { s.started(azure, "x", "custom_data", "boot") }},
		"OpenStack":         {true, func(s *stack) { s.started(openStack, "x", "user_data", "boot") }},
		"unknown data":      {true, func(s *stack) { s.started(openStack, "x").unknown = "user_data" }},
		"a plan that fails": {true, func(s *stack) { s.started(openStack, "x").broken = true }},
		"an ID that fills the tail": {true, func(s *stack) {
			id := strings.Repeat("i", 340)
			s.started("vm.a", id, "name", id).replacedFor = "custom_data"
		}},
		"no such data":  {false, func(s *stack) { s.started(azure, "x") }},
		"another cloud": {false, func(s *stack) { s.started("aws_instance.a", "x", "user_data", "boot") }},
		"a destroy":     {false, func(s *stack) { s.started(openStack, "x", "user_data", "boot"); s.op = naming.Destroy }},
	} {
		withStack(t, name, func(s *stack) {
			s.configure = underCAPTF
			tt.arrange(s)
			s.kill()
			res, log := s.play(s.op)
			for _, text := range []string{log, res.Error.Tail, string(res.Error.Cause) + " --import"} {
				if strings.Contains(text, acceptingReplaces) != tt.warns || !strings.Contains(text, "--import") {
					s.t.Error(text)
				}
			}
		})
	}
}
