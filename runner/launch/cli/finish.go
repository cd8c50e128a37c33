package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/plural"
	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/internal/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/review"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// ending is the output of -o json.
type ending struct {
	Job      string                     `json:"job"`
	ExitCode int                        `json:"exitCode"`
	Outcome  launch.Outcome             `json:"outcome"`
	Outputs  map[string]json.RawMessage `json:"outputs,omitempty"`
	// Sensitive has the names of the outputs whose values are not shown.
	Sensitive []string `json:"sensitiveOutputs,omitempty"`
}

// finish reports how the run ended, and returns its exit code.
func (f *follower) finish(ctx context.Context, run launch.Run) error {
	if f.planJSON != "" && run.Outcome.Verdict == launch.Succeeded {
		if err := f.savePlanJSON(ctx, run); err != nil { // before the hash is printed, which a script would approve
			return fmt.Errorf("--plan-json: the JSON of job %s: %w; plan again", run.Name, err)
		}
	}
	end := ending{Job: run.Name, ExitCode: run.Outcome.ExitCode(), Outcome: *run.Outcome}
	if f.failOnDrift {
		end.ExitCode = run.Outcome.Result.FailingOnDrift(end.ExitCode)
	}
	var unread error // set if the API server failed, not the state
	if run.Outcome.Verdict == launch.Succeeded && keepsOutputs(run.Op) {
		outputs, err := f.outputs(ctx)
		if state.ReasonOf(err) == state.Unavailable {
			unread = err
		} else if err != nil {
			f.say("the outputs cannot be read: %v", err)
		}
		end.Outputs, end.Sensitive = visible(outputs)
		defer f.printOutputs(outputs)
	}
	if f.json {
		_ = cmdline.JSON(f.Out, end, "") // f.Out records the error
	} else {
		if f.asked != run.Name {
			f.printDiff(ctx, run.Outcome.Result)
		}
		f.printEnd(f.withoutSaved(ctx, run))
	}
	f.printBackup(ctx, run)
	if end.ExitCode != result.ExitDone {
		return Exit{Code: end.ExitCode}
	}
	if unread != nil {
		return Exit{Code: result.ExitFailed, Err: fmt.Errorf("%s succeeded, but its outputs could not be read: %w; %s launch attach %s -n %s prints them",
			run.Op, unread, f.Name(), run.Name, f.object.Identity().Namespace)}
	}
	return nil
}

func keepsOutputs(op naming.Op) bool {
	return op == naming.Apply || op == naming.Refresh || op == naming.Restore
}

// outputs returns the outputs in the state.
func (f *follower) outputs(ctx context.Context) (map[string]state.Output, error) {
	id := f.object.Identity()
	api := chunks.API{Secrets: f.launcher.Clients.Secrets, Leases: f.launcher.Clients.Leases}
	set, err := api.Gather(ctx, id)
	if err != nil {
		return nil, err
	}
	sum, err := set.Read(false)
	if err != nil {
		return nil, err
	}
	return sum.Outputs, nil
}

// visible returns the outputs that are not sensitive, and the names of those that are.
func visible(outputs map[string]state.Output) (shown map[string]json.RawMessage, hidden []string) {
	shown = map[string]json.RawMessage{}
	for name, o := range outputs {
		if o.Sensitive {
			hidden = append(hidden, name)
		} else {
			shown[name] = o.Value
		}
	}
	slices.Sort(hidden)
	return shown, hidden
}

func (f *follower) printOutputs(outputs map[string]state.Output) {
	if f.json {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(outputs)) {
		value := "(sensitive)"
		if o := outputs[name]; !o.Sensitive {
			var compact bytes.Buffer
			if json.Compact(&compact, o.Value) == nil {
				value = compact.String()
			}
		}
		fmt.Fprintln(f.Out, table.Printable(name+" = "+value))
	}
}

// printEnd prints how the run ended.
func (f *follower) printEnd(run launch.Run) {
	o := run.Outcome
	if o.Verdict == launch.Succeeded {
		f.say("%s succeeded%s%s", run.Op, did(o.Result), o.Result.ChecksSummary())
	} else if o.Result.Declined() {
		f.log.takeLastWord()
		f.say("%s cancelled: %s", run.Op, oneLine(o.Message))
	} else {
		f.say("%s: %s (%s): %s", run.Op, o.Verdict, cmp.Or(o.Reason, f.cause(o)), f.why(run))
	}
	if o.Result == nil && o.Verdict != launch.Succeeded && f.hindrance != "" {
		f.say("what held it up: %s", f.hindrance)
	}
	if o.Untouched && o.Verdict != launch.Succeeded {
		f.say("the state was not touched")
	}
	if o.Result != nil {
		f.printResult(run, o.Result)
		f.printState(run, o.Result)
	}
}

// why returns why a run failed. If its log was shown, that has the runtime's errors in full, so the
// runner's last line takes the place of the result's excerpt.
func (f *follower) why(run launch.Run) string {
	o := run.Outcome
	if r := o.Result; r != nil && r.Error != nil && r.Error.Tail == o.Message {
		if text := f.log.takeLastWord(); text != "" {
			if _, advice, ofStep := strings.Cut(text, " ("+o.Reason+"): "); ofStep { // what precedes names the state and the exit code
				return advice
			}
			return strings.TrimPrefix(text, string(run.Op)+": ")
		}
	}
	return oneLine(o.Message)
}

// oneLine joins the non-empty lines with semicolons.
func oneLine(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

func (f *follower) printResult(run launch.Run, r *result.Result) {
	o := run.Outcome
	if r.Commit != "" {
		f.say("commit: %s", r.Commit)
	}
	guarded := o.Verdict == launch.Blocked && !r.Declined()
	if r.Plan != nil && (run.Op == naming.Plan || guarded || o.Verdict == launch.PlanChanged) {
		f.printPlan(r.Plan)
	}
	if advice := adviceFor(o.Message); advice != "" {
		f.say("%s", advice)
	}
	if guarded {
		f.say("to apply it anyway: %s launch plan prints the plan's hash, and %s launch apply --approve HASH without --guard-deletes applies it", f.Name(), f.Name())
	}
	if r.Drift != nil && r.Drift.Detected {
		f.printChanges(r.Drift.Resources, r.Drift.Truncated)
	}
	if l := r.Lock; l != nil && l.Who != "" && o.Verdict != launch.Succeeded {
		f.printLock(o, l)
	}
	if d := r.Recovery; d != nil && d.Pending+d.Unknown > 0 {
		f.say("of an earlier run: %s; see %s state recover %s", d.Summary(), f.Name(), target(f.object))
	} else if d != nil {
		f.say("of an earlier run: %s", d.Summary())
	}
	if u := r.Unsaved; u != nil && u.Count > 0 {
		next := "find them, and import or delete them"
		if r.Journal != "" {
			next = fmt.Sprintf("the next apply or destroy recovers those that were finished; for the rest, first see %s state recover %s", f.Name(), target(f.object))
		}
		f.say("%d %s may exist but be missing from the state: %s", u.Count, plural.Of("resource", u.Count), next)
		for _, resource := range u.Resources {
			f.say("  %s %s %s", resource.Action, resource.Address, resource.ID)
		}
	}
}

// did describes what a run changed, as far as its result says so.
func did(r *result.Result) string {
	switch {
	case r == nil:
		return ""
	case r.Changes != nil:
		return ": " + r.Changes.Summary()
	case r.Drift != nil && !r.Drift.Detected:
		return ": no drift"
	case r.Drift != nil:
		return fmt.Sprintf(": drift: %d to create, %d to update, %d to replace, %d to delete", r.Drift.Create, r.Drift.Update, r.Drift.Replace, r.Drift.Delete)
	}
	return ""
}

// printDiff prints the diff that a run has kept for review, if any.
func (f *follower) printDiff(ctx context.Context, r *result.Result) {
	if r == nil || r.Plan == nil || r.Plan.Review == "" {
		return
	}
	var kept review.Review
	secret, err := f.launcher.Clients.Secrets.Get(ctx, r.Plan.Review, metav1.GetOptions{})
	if err == nil {
		kept, err = review.FromData(secret.Data)
	}
	if err != nil {
		f.say("the diff cannot be read: %v", err)
		return
	}
	fmt.Fprintf(f.Err, "\n%s\n\n", review.Text(kept.Diff, table.Colourful(f.Err)))
}

func (f *follower) printPlan(p *result.Plan) {
	f.say("plan: %s", p.Summary())
	f.printChanges(p.Resources, p.Truncated)
	if p.Hash != "" { // an apply that only guards deletes has no hash
		fmt.Fprintln(f.Out, table.Printable(p.Hash)) // the only line meant for scripts
	}
}

func (f *follower) printChanges(changes []result.Change, truncated bool) {
	for _, c := range changes {
		f.say("  %s %s", c.Action, c.Address)
	}
	if truncated {
		f.say("  and more")
	}
}

// adviceFor returns the way out of an error that speaks of a flag or a file which launch has written.
func adviceFor(message string) string {
	switch {
	case strings.Contains(message, "flag provided but not defined: -"+runflag.AwaitApproval.Name):
		return "the runner in this image is too old to ask: name a newer one with --runner-image, or use --auto-approve or --approve HASH"
	case strings.Contains(message, "flag provided but not defined"), strings.Contains(message, "--guard-deletes and --expect-plan work with --op apply, not"):
		return "the runner in this image is older than this command: name a newer one with --runner-image"
	case strings.Contains(message, "main.tf.json") && strings.Contains(message, "Unsupported attribute"):
		return "if the module no longer has an output of the last apply, name the others with --output-name, or keep all with --output-name ''"
	case strings.Contains(message, "Output refers to sensitive values"):
		return "if that output is from --output-name, name it with --sensitive-output instead"
	}
	return ""
}
