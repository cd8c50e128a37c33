package runner

import (
	"context"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/naming"
)

func (o Options) terragruntUse() input.TerragruntUse {
	_, _, isArchive := runflag.CutArchive(o.Root)
	isInJobsSecret := o.Root == "" && o.JobName != ""
	return input.TerragruntUse{
		Applies: o.Op == naming.Apply || (o.Op == naming.Plan && !o.Scope.Destroy),
		Stored:  isArchive || isInJobsSecret,
	}
}

// checkTerragruntState follows init, before which the state cannot be read.
func (s *setup) checkTerragruntState(ctx context.Context) error {
	return s.root.CheckTerragruntState(s.terragrunt, func() (bool, error) {
		state, err := s.recovery.Pull(ctx)
		return len(state.Instances) > 0, err
	})
}
