package runner

import (
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/result"
)

// dropRule returns how the run treats the variables that its runtime does not get.
func (o Options) dropRule() passenv.Rule {
	isReviewed := o.ExpectPlan != "" || o.AwaitApproval > 0
	rule := passenv.RuleFor(o.Op, &o.Scope, isReviewed)
	switch {
	case o.Dialect == result.CAPTF: // its contract is to drop such variables
		return passenv.Rule{}
	case jobmark.IsLaunched(o.JobName): // nobody can change the Job that deletes an object, so it must not get stuck
		rule.OnlyLimits = true
	}
	return rule
}

// checkDropped refuses a run that would do something else than its environment asks for. It follows [input.Root.Runtime].
func (s *setup) checkDropped(o Options) error {
	s.dropRule = o.dropRule()
	use := passenv.Use{NeedsValue: s.root.MayLackValue}
	if !o.Local { // the runner sets everything for its own server
		use.Backend = s.settings.Kind
		use.Settings = s.settings.Keys()
	}
	dropped := map[string]string{}
	for _, name := range s.steps.Runtime.Env.Dropped {
		dropped[name] = s.getenv(name)
	}
	return refusal(s.dropRule.Check(dropped, use))
}
