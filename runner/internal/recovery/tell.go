package recovery

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/plural"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
)

// maxNamed is how many resources an event names. The log names all.
const maxNamed = 5

// byUrgency orders the resources of a result, which loses its last ones first.
var byUrgency = []result.Fate{result.FatePending, result.FateUnknown, result.FateRemade, result.FateNotBegun, result.FateImported}

// tellResult records the findings, and returns their names by fate. Nothing is made again unless the
// run goes on to change resources.
func (r *Recovery) tellResult(found []finding, changes bool) map[result.Fate][]string {
	doc, names := r.done, map[result.Fate][]string{}
	for _, f := range found {
		if f.fate == result.FateRemade && !changes {
			f.fate = result.FatePending
		}
		doc.Resources = append(doc.Resources, result.RecoveredResource{Address: f.Address, ID: f.PublicID(), Fate: f.fate})
		names[f.fate] = append(names[f.fate], f.String())
	}
	slices.SortStableFunc(doc.Resources, func(a, b result.RecoveredResource) int {
		return slices.Index(byUrgency, a.Fate) - slices.Index(byUrgency, b.Fate)
	})
	doc.Pending, doc.Unknown, doc.Remade = len(names[result.FatePending]), len(names[result.FateUnknown]), len(names[result.FateRemade])
	doc.NotBegun, doc.Imported = len(names[result.FateNotBegun]), len(names[result.FateImported])
	if len(found) > 0 || doc.Mended || doc.Pushed {
		r.Steps.Report.Recovery(doc)
	}
	return names
}

// tell reports the findings in the result, the log and events.
func (r *Recovery) tell(found []finding, changes bool) {
	con, names := r.Steps.Console, r.tellResult(found, changes)
	say := func(fate result.Fate, level slog.Level, reason, text string) {
		all, send := names[fate], con.Notify
		if len(all) == 0 {
			return
		}
		if level == slog.LevelWarn {
			send = con.Alert
		}
		con.Log(context.Background(), level, text, "resources", strings.Join(all, ", "))
		send(reason, text+": "+some(all))
	}
	say(result.FateImported, slog.LevelInfo, "Recovered", "imported what an earlier run had created")
	say(result.FateRemade, slog.LevelWarn, "Recovered", "these lived only in a state that an earlier run did not save, so an apply makes new ones")
	say(result.FateNotBegun, slog.LevelInfo, "Recovered", "an earlier run had planned to create these, and was not seen to begin")
	say(result.FatePending, slog.LevelWarn, "RecoveryPending", "an earlier run has created these, and no state has them until an apply or destroy recovers them; until then no plan shows what an apply would do")
	say(result.FateUnknown, slog.LevelWarn, "PossibleOrphans", "an earlier run may have left these outside the state, and an apply creates them again; look for them, then import or dismiss them with `"+r.command+"`")
}

func (f finding) String() string {
	if id := f.PublicID(); id != "" {
		return f.Address + " (ID " + id + ")"
	}
	return f.Address
}

func some(names []string) string {
	if more := len(names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), more)
	}
	return strings.Join(names, ", ")
}

// blocked returns the failure for objects that exist and could not be imported. refusal is what the
// runtime said.
func (r *Recovery) blocked(stuck []finding, refusal string) error {
	f := failure.New(result.ReasonRecovery, step.Recover, nil)
	for _, s := range stuck {
		why := cmp.Or(s.obstacle, "an import does not yield it")
		f.Resources = append(f.Resources, result.ErrorResource{Address: s.Address, Summary: why})
	}
	f.Err = fmt.Errorf("no resource was changed, because an earlier run has created %d %s that no state has: %s: %s; "+
		"answer with `%s`: --import ADDRESS=ID for another ID, or --dismiss ADDRESS once you have deleted it",
		len(stuck), plural.Of("object", len(stuck)), stuck[0], f.Resources[0].Summary, r.command)
	f.Tail = strings.TrimSpace(f.Err.Error() + "\n" + refusal)
	return f
}
