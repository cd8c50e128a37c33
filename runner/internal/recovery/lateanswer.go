package recovery

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

// namedImport is an answer that a person has given with captf state recover --import.
type namedImport struct{ run, address, id string }

func namedImports(j journal.Journal) map[namedImport]bool {
	all := map[namedImport]bool{}
	for _, run := range j.Runs {
		for _, e := range run.Entries {
			if e.ImportID != "" {
				all[namedImport{run.ID, e.Address, e.ImportID}] = true
			}
		}
	}
	return all
}

// updateUnlessAnswered records a decision that the run is about to act on. If a person has named an object since the
// run read the journal, it fails and leaves the journal to the next run. Otherwise this one would drop the answer,
// and import or create another object.
func (r *Recovery) updateUnlessAnswered(ctx context.Context, change func(*journal.Journal)) error {
	var late string
	err := r.update(ctx, func(j *journal.Journal) {
		late = ""
		for named := range namedImports(*j) {
			if !r.named[named] {
				late = named.address
				return
			}
		}
		change(j)
	})
	if err != nil || late == "" {
		return err
	}
	return failure.New(result.ReasonRecovery, step.Recover,
		fmt.Errorf("somebody has answered for %s with --import during this run, so no resource was changed: repeat this command to use that answer", late))
}
