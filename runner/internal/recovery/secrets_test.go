package recovery

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

// key adds a finished create with a secret that no import reads.
func (s *stack) key(isUsed bool) *block {
	b := s.created("aws_key.a", "1")
	b.hasSecret, b.secretIsUsed = true, isUsed
	return b
}

func TestNoSecretIsLostUnnoticed(t *testing.T) {
	mentioned := func(s *stack) *block {
		s.must(os.WriteFile(filepath.Join(s.dir.Root, "main.tf"), []byte("locals { a = var.other.secret }"), 0o600))
		return s.key(false)
	}
	scenarios{
		"in use":              {asks, "", "cannot read its secret", func(s *stack) { s.key(true) }},
		"a person has agreed": {goesOn, "a=1", "WARN.*without its secret", func(s *stack) { s.key(true).WithoutSecret = true }},
		"shown to be unused":  {goesOn, "a=1", "", func(s *stack) { mentioned(s) }},
		"a provisioner uses it": {asks, "", "cannot read its secret", func(s *stack) {
			s.must(os.WriteFile(filepath.Join(s.dir.Root, "main.tf"), []byte(`locals { command = "login ${aws_key.a.secret}" }`), 0o600))
			s.key(false)
		}},
		"a failed plan may hide its use": {asks, "", "its secret", func(s *stack) { mentioned(s); s.started("aws_vm.b", "2").broken = true }},
		"no plan shows its create":       {asks, "", "has failed", func(s *stack) { b := s.key(true); s.atPlan(2, func() { b.needs = "aws_vm.skipped" }) }},
	}.check(t)
}

func TestObjectThatWouldKeepALostPasswordNeedsAnAnswer(t *testing.T) {
	const question, warning = "(?s)would keep its old \\w+.*--import .?aws_vm.a=1", "WARN.*aws_vm.a keeps its old password"
	holder := func(s *stack) *block {
		s.created("random_password.p", "none").hasSecret = true
		b := s.created("aws_vm.a", "1", "password", "old")
		b.needs = "random_password.p"
		return b
	}
	scenarios{
		"an apply":                 {asks, "", question, func(s *stack) { holder(s) }},
		"the operation recover":    {asks, "", question, func(s *stack) { holder(s); s.op = naming.Recover }},
		"a person has accepted it": {goesOn, "a=1", warning, func(s *stack) { holder(s).ImportID = "1" }},
		"told to continue":         {goesOn, "a=1", warning, func(s *stack) { holder(s); s.onUnknown = naming.OnUnknownContinue }},
		"a destroy":                {goesOn, "a=1", "", func(s *stack) { holder(s); s.op = naming.Destroy }},
		"it is replaced anyway":    {goesOn, "a=1 tainted", "", func(s *stack) { holder(s).Provisioning = true }},
	}.check(t)
}

func TestOnlyADestroyGoesOnWithoutASecret(t *testing.T) {
	s := newStack(t)
	s.key(true)
	s.kill()
	s.op = naming.Destroy
	s.want(goesOn, "a=1", "")
	s.want(goesOn, "a=1", "")
	s.op = naming.Plan
	s.converge()
	s.restore()
	s.op = naming.Apply
	s.want(asks, "a=1", "without its secret")
	s.op = naming.Destroy
	s.converge()
	if bytes.Contains(s.stored.data, []byte("aws_key.a")) {
		t.Errorf("the question outlives the destroy: %s", s.stored.data)
	}
}
