package recovery

import "testing"

func TestQuietJournalIsDoubtedIfACreateWasFreeToBegin(t *testing.T) {
	planned := func(s *stack, at string, underWay ...string) *block {
		b := s.unseen(s.started(at, "1"))
		s.killed.Busy, s.killed.UnderWay = false, underWay
		return b
	}
	// slow adds a resource that the killed run was updating or deleting.
	slow := func(s *stack) *block {
		b := s.started("aws_db.slow", "2")
		b.Status = ""
		return b
	}
	scenarios{
		"it waits for nothing":    {unsure, "", orphans, func(s *stack) { slow(s); planned(s, "aws_vm.a", "aws_db.slow") }},
		"it waits for a change":   {goesOn, "", "", func(s *stack) { slow(s); planned(s, "aws_vm.a", "aws_db.slow").needs = "aws_db.slow" }},
		"it waits for its delete": {goesOn, "", "", func(s *stack) { planned(s, "aws_vm.a", "aws_vm.a") }},
		"the runtime had no room": {goesOn, "", "", func(s *stack) { planned(s, "aws_vm.a") }},
		"it waits for the delete of a dependent": {goesOn, "", "", func(s *stack) {
			planned(s, "aws_vm.a", "aws_db.slow").Replaces = true
			slow(s).needs = "aws_vm.a"
		}},
	}.check(t)
}
