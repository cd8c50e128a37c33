package recovery

import (
	"testing"

	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/naming"
)

// unfindable adds a create in flight whose object no import yields.
func (s *stack) unfindable(at string, arguments ...string) *block {
	b := s.started(at, "generated", arguments...)
	b.cloud = nil
	return b
}

func TestByDefaultOnlyASafeRepeatNeedsNobody(t *testing.T) {
	policy := func(s *stack) *block { return s.unfindable("aws_iam_policy.a", "name", "shop") }
	token := func(s *stack) *block { return s.unfindable("vault_token.a") }
	scenarios{
		"a token":                        {unsure, "", orphans, func(s *stack) { token(s) }},
		"a token, not seen to begin":     {unsure, "", orphans, func(s *stack) { s.unseen(token(s)) }},
		"a token that was refused":       {goesOn, "", orphans, func(s *stack) { token(s).Failed = true }},
		"a token that cannot have begun": {goesOn, "", "not seen to begin", func(s *stack) { token(s).Status = journal.Planned }},
		"a logical resource":             {goesOn, "", "", func(s *stack) { s.unfindable("random_id.a") }},
		"labels":                         {goesOn, "", orphans, func(s *stack) { s.unfindable("kubernetes_labels.a") }},

		"a unique name":        {goesOn, "", orphans, func(s *stack) { policy(s) }},
		"a generated name":     {unsure, "", orphans, func(s *stack) { s.unfindable("aws_iam_policy.a", "name_prefix", "shop") }},
		"that name, and stop":  {asks, "", "--on-unknown is stop", func(s *stack) { policy(s); s.onUnknown = naming.OnUnknownStop }},
		"that name, destroyed": {unsure, "", orphans, func(s *stack) { policy(s); s.op = naming.Destroy }},
		"another root":         {unsure, "", orphans, func(s *stack) { policy(s); s.killed.Inputs = "other" }},
		"other files":          {unsure, "", orphans, func(s *stack) { policy(s); s.killed.Files = "other" }},
		"a data source that may have changed": {unsure, "", orphans, func(s *stack) {
			const source = "data.aws_caller_identity.a"
			s.unfindable(source).Status = ""
			policy(s).needs = source
		}},

		"cancelled, and mended": {goesOn, "", orphans, func(s *stack) { policy(s).Stopped, s.killed.Inputs, s.killed.Code = true, "other", "other" }},
		"evicted, and given another variable": {unsure, "", orphans, func(s *stack) {
			policy(s).Stopped, s.killed.Inputs, s.killed.Code = true, "other", s.root.CodeDigest("killed")
		}},
		"cancelled and mended, without a name": {unsure, "", orphans, func(s *stack) { token(s).Stopped, s.killed.Inputs = true, "other" }},

		"an earlier runner has gone past it": {goesOn, "", orphans, func(s *stack) { token(s).Status, s.killed.Inputs = journal.Unknown, "" }},
		"an earlier runner has asked": {unsure, "", orphans, func(s *stack) {
			b := token(s)
			b.Status, b.Search, b.Searched = journal.Unknown, true, true
		}},
	}.check(t)
}

func TestRecoveryDoesNotVouchForTheRepeatOfAnotherRoot(t *testing.T) {
	for name, exit := range map[string]int{"the same root": goesOn, "another root": asks} {
		withStack(t, name, func(s *stack) {
			s.unfindable("aws_iam_policy.a", "name", "shop")
			s.kill()
			s.op = naming.Recover
			s.want(goesOn, "", orphans)
			if s.op = naming.Apply; exit == asks {
				s.setRoot("other.tf", "# changed", false)
			}
			s.want(exit, "", "")
		})
	}
}

func TestDismissalEndsTheQuestionAboutAnUnknownObject(t *testing.T) {
	withStack(t, "a token", func(s *stack) {
		s.unfindable("vault_token.a")
		s.kill()
		s.want(asks, "", "--dismiss")
		s.editJournal(func(j *journal.Journal) { j.Dismiss(func(journal.Entry) bool { return true }) })
		s.want(goesOn, "", "^$")
	})
}

func TestUnderCAPTFNewBootstrapDataDoesNotChangeWhatHadToWait(t *testing.T) {
	behindAFailure := func(s *stack) {
		s.started(role, "1").Failed = true
		s.unseen(s.unfindable("aws_vm.b")).needs = role
		s.killed.Inputs = "other"
	}
	scenarios{
		"under CAPTF": {goesOn, "", "do not exist.*aws_vm.b", func(s *stack) { behindAFailure(s); s.configure = underCAPTF }},
		"elsewhere":   {unsure, "", orphans, behindAFailure},
	}.check(t)
}
