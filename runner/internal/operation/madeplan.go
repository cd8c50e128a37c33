package operation

import (
	"cmp"
	"context"
	"os"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/runner/internal/reporting/helmvalues"
	"github.com/captf/captf-runner/runner/internal/step"
)

// madePlan is a plan that a run has saved in a file. Its JSON is read only on demand, and once, because every provider
// starts for that.
type madePlan struct {
	reading
	file       string
	hasChanges bool
	// elsewhere is how many objects may be in another place than the one in which the plan was made.
	elsewhere int

	of      *Operation
	shown   *tfjson.Plan // nil until it is read
	secrets helmvalues.Secrets
}

// makePlan runs the command c, which saves a plan in file, under the watch of the guards. It runs nothing if the user has
// saved that plan. Close the plan even after an error.
func (o *Operation) makePlan(ctx context.Context, c step.Command, file string) (p *madePlan, err error) {
	p = &madePlan{file: file, of: o, hasChanges: true}
	if o.GivenPlan != "" {
		return p, nil
	}
	var ends []func() error
	for _, g := range guardsOf(o.Op) {
		if g.watch != nil {
			ends = append(ends, g.watch(o, &c))
		}
	}
	p.reading, err = o.runReading(ctx, c)
	p.hasChanges = p.Exit.Code != 0
	for _, end := range ends {
		err = cmp.Or(err, end())
	}
	return p, err
}

// document returns the file that has the plan's JSON once that is read.
func (p *madePlan) document() string { return planjson.Beside(p.file) }

// close removes the plan's JSON, which has every input, including secrets.
func (p *madePlan) close() { _ = os.Remove(p.document()) }

// read returns the whole plan. From then on the run masks the plan's sensitive values, and the secrets that the helm
// provider repeats. Those that may be common words are masked only in the plan's diff.
func (p *madePlan) read(ctx context.Context) (*tfjson.Plan, error) {
	if p.shown != nil {
		return p.shown, nil
	}
	shown, err := p.of.Runtime.Show(ctx, p.file, p.document())
	if err != nil {
		return nil, err
	}
	p.shown = shown
	p.secrets = helmvalues.In(shown, func(address string) []string { return p.of.Root.Written(address, "values") })
	p.of.Steps.Console.Secrets.AddScripts(p.secrets.Rare...)
	return shown, nil
}

// changes is like [madePlan.read], except that a plan without changes counts as empty, and is not read.
func (p *madePlan) changes(ctx context.Context) (*tfjson.Plan, error) {
	if !p.hasChanges {
		return &tfjson.Plan{}, nil
	}
	return p.read(ctx)
}
