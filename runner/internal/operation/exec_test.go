package operation

import (
	"context"
	"errors"
	"testing"

	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestStateIsNotEditedWithoutItsBackup(t *testing.T) {
	s := newSmallStack(t)
	s.adjust = func(o *Operation) {
		o.Exec.Edits = true
		o.Backup = backUpTo("a Secret", func(context.Context, []byte) error { return errors.New("no room") })
	}
	s.BeforeCommand = func(name string) {
		if name == step.Exec {
			t.Error("the state is edited")
		}
	}
	s.run(naming.Exec, result.ExitRetry, "could not be backed up")
}
