package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// keepApplied makes the config Secret of a successful apply the applied record. The copy has no owner: a
// foreground deletion would collect it before the destroy that needs it.
func (p *pass) keepApplied(ctx context.Context, r *Run, config *corev1.Secret) error {
	if r.Op != naming.Apply || r.verdict() != Succeeded || config.Name != configName(r.Name) {
		return nil
	}
	if err := p.replaceApplied(ctx, r, config); err != nil {
		return fmt.Errorf("keep the applied root in secret %s: %w", p.appliedName(), err)
	}
	return nil
}

func (p *pass) replaceApplied(ctx context.Context, r *Run, config *corev1.Secret) (err error) {
	var next *Record
	if config.Annotations[annotationModule] != "" {
		if next, err = p.readRecord(ctx, config); err != nil {
			return err
		}
		next.settle(r.result())
	}
	if next == nil || next.ByHand {
		kept, err := p.Clients.Secrets.Get(ctx, p.appliedName(), metav1.GetOptions{})
		if err != nil && !absent.Is(err) {
			return err
		}
		// Only the annotation counts: the parts may be those of a booking that was cut short.
		var last Record
		if err == nil && json.Unmarshal([]byte(kept.Annotations[annotationModule]), &last) == nil &&
			kept.Annotations[annotationOrigin] != config.Name && !last.yieldsTo(next, r.Scope.Targeted()) {
			return nil
		}
	}
	if next == nil {
		return p.removeApplied(ctx) // that of an earlier apply must not pass for this one's
	}
	return p.writeApplied(ctx, next, config.Name)
}

// writeApplied may leave parts of two roots if it fails, until the booking is repeated.
func (p *pass) writeApplied(ctx context.Context, record *Record, origin string) error {
	marks, err := naming.Labels(p.id)
	if err != nil {
		return err
	}
	data, err := spread(record.Files)
	if err != nil {
		return err
	}
	annotations := map[string]string{annotationModule: record.mark(), annotationOrigin: origin}
	for _, part := range inParts(metav1.ObjectMeta{Name: p.appliedName(), Labels: marks, Annotations: annotations}, data) {
		if _, err := p.putSecret(ctx, part); err != nil {
			return err
		}
	}
	return p.dropParts(ctx, p.appliedName(), len(data))
}

// readRecord reads the applied record, or a config Secret that is to become it.
func (p *pass) readRecord(ctx context.Context, first *corev1.Secret) (*Record, error) {
	record := &Record{origin: first.Annotations[annotationOrigin]}
	err := json.Unmarshal([]byte(first.Annotations[annotationModule]), record)
	if err == nil {
		record.Files, err = p.joinParts(ctx, first)
	}
	return record, err
}

// lastApplied returns nil if no apply is recorded.
func (p *pass) lastApplied(ctx context.Context) (record *Record, err error) {
	kept, err := p.Clients.Secrets.Get(ctx, p.appliedName(), metav1.GetOptions{})
	if absent.Is(err) {
		return nil, nil
	}
	if err == nil {
		record, err = p.readRecord(ctx, kept)
	}
	if err != nil {
		return nil, fmt.Errorf("read the applied root in secret %s: %w", p.appliedName(), err)
	}
	return record, nil
}

// useApplied puts the last applied root and image, if any, in the place of the object's.
func (p *pass) useApplied(ctx context.Context) error {
	last, err := p.lastApplied(ctx)
	if last != nil {
		err = p.replenish(ctx, last)
		p.seen.Template, p.files = last.onto(p.seen.Template), fixedFiles(last.Files)
	}
	return err
}

// replenish gives a record today's values for the variables that it has left out.
func (p *pass) replenish(ctx context.Context, last *Record) error {
	for _, file := range p.seen.Template.VarFiles {
		if name, single := runflag.VariableOf(file); single && slices.Contains(last.Omitted, name) {
			files, err := p.files(ctx)
			if err != nil {
				return err
			}
			last.VarFiles, last.Files[file] = append(last.VarFiles, file), files[file]
		}
	}
	return nil
}

// complete lets a [Completer] say what to run.
func (p *pass) complete(ctx context.Context) error {
	last, err := p.lastApplied(ctx)
	if err != nil {
		return err
	}
	if last != nil {
		last = last.since(p.seen.Runs)
	}
	template, files, err := p.completer.Complete(last, p.seen.State.Summary)
	p.seen.Template, p.files = template.Defaulted(), fixedFiles(files)
	return err
}

func fixedFiles(files map[string][]byte) func(context.Context) (map[string][]byte, error) {
	return func(context.Context) (map[string][]byte, error) { return files, nil }
}

func (p *pass) removeApplied(ctx context.Context) error {
	if err := p.dropParts(ctx, p.appliedName(), 0); err != nil {
		return fmt.Errorf("delete secret %s: %w", p.appliedName(), err)
	}
	return nil
}

func (p *pass) appliedName() string { return naming.AppliedSecret(naming.Suffix(p.id)) }

// usesApplied reports whether what is desired runs with the last applied root instead of today's.
func (o Observed) usesApplied() bool {
	d := o.Desired
	return d.UseApplied && d.Maintains() && !o.unrecovered()
}

// Maintains reports whether the operation is about what has been applied, as a drift check or a destroy
// is, and not about a new version of the root.
func (d Desired) Maintains() bool {
	return d.Op != naming.Apply && d.Op != naming.Fetch && (d.Op != naming.Plan || d.Scope != nil && d.Scope.Destroy)
}

// unrecovered reports whether what is desired has to search for what a killed apply of today's inputs
// was creating, or has failed to import what that created. Only their root may declare it, not the one before.
func (o Observed) unrecovered() bool {
	failed := func(r Run) bool { return r.Outcome != nil && r.Outcome.Reason == string(result.ReasonRecovery) }
	killed := func(r Run) bool { return r.killedApply() && r.InputsHash == o.Desired.InputsHash }
	return (o.State.Searchable || slices.ContainsFunc(o.ofDesired(), failed)) && slices.ContainsFunc(o.Runs, killed)
}

// killedApply reports whether the run is an apply that may have created what the state lacks.
func (r Run) killedApply() bool {
	res := r.result()
	return r.Op == naming.Apply && r.Outcome != nil && !r.Outcome.Untouched && r.verdict() != Succeeded && (res == nil || res.Journal != "")
}
