package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/gitsource"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// annotationModule has the moduleSettings of a root that is to be kept, as JSON.
const annotationModule = "captf.io/module"

// moduleSettings is the part of a [Template] that belongs to a root: the runtime, and the flags
// with the role runflag.Root. The rest, such as the credentials, is always today's.
type moduleSettings struct {
	Image     string   `json:"image"`
	Runtime   string   `json:"runtime,omitempty"`
	CLIConfig string   `json:"cliConfig,omitempty"`
	VarFiles  []string `json:"varFiles,omitempty"`
	Vars      []string `json:"vars,omitempty"`
	Root      string   `json:"root,omitempty"`
	Module    string   `json:"module,omitempty"`
}

func (t Template) moduleMark() string {
	text, _ := json.Marshal(moduleSettings{t.Image, t.Runtime, t.CLIConfig, t.VarFiles, t.Vars, t.Root, t.Module}) // cannot fail for strings
	return string(text)
}

// withModule returns t with the settings of a moduleMark.
func (t Template) withModule(mark string) (Template, error) {
	var m moduleSettings
	err := json.Unmarshal([]byte(mark), &m)
	t.Image, t.Runtime, t.CLIConfig, t.VarFiles, t.Vars = m.Image, m.Runtime, m.CLIConfig, m.VarFiles, m.Vars
	t.Root, t.Module = m.Root, m.Module
	return t, err
}

// pinned returns a moduleMark with the commit of a result in the place of a branch, which may move on.
func pinned(mark string, res *result.Result) string {
	t, err := Template{}.withModule(mark)
	if err != nil || res == nil || res.Commit == "" {
		return mark
	}
	t.Root = gitsource.Pin(t.Root, res.Commit)
	return t.moduleMark()
}

// keepApplied copies the config Secret of a successful apply. The copy has no owner: a foreground
// deletion would collect it before the destroy that needs it.
func (p *pass) keepApplied(ctx context.Context, r *Run, config *corev1.Secret) error {
	module := config.Annotations[annotationModule]
	if module == "" || r.verdict() != Succeeded || config.Name != configName(r.Name) {
		return nil
	}
	if err := p.copyApplied(ctx, pinned(module, r.result()), config); err != nil {
		return fmt.Errorf("keep the applied root in secret %s: %w", p.appliedName(), err)
	}
	return nil
}

// copyApplied may leave parts of two roots if it fails, until the booking is repeated.
func (p *pass) copyApplied(ctx context.Context, module string, config *corev1.Secret) error {
	marks, err := naming.Labels(p.id)
	if err != nil {
		return err
	}
	files, err := p.joinParts(ctx, config)
	if err != nil {
		return err
	}
	data, err := spread(files)
	if err != nil {
		return err
	}
	for _, part := range inParts(metav1.ObjectMeta{Name: p.appliedName(), Labels: marks, Annotations: map[string]string{annotationModule: module, annotationOrigin: config.Name}}, data) {
		if _, err := p.putSecret(ctx, part); err != nil {
			return err
		}
	}
	return p.dropParts(ctx, p.appliedName(), len(data))
}

// useApplied puts the last applied root and image, if any, in the place of the object's.
func (p *pass) useApplied(ctx context.Context) error {
	kept, err := p.Clients.Secrets.Get(ctx, p.appliedName(), metav1.GetOptions{})
	if absent.Is(err) {
		return nil
	}
	if err == nil {
		p.seen.Template, err = p.seen.Template.withModule(kept.Annotations[annotationModule])
	}
	var files map[string][]byte
	if err == nil {
		files, err = p.joinParts(ctx, kept)
	}
	if err != nil {
		return fmt.Errorf("read the applied root in secret %s: %w", p.appliedName(), err)
	}
	p.files = fixedFiles(files)
	return nil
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
	return d.UseApplied && d.Op != naming.Apply && d.Op != naming.Plan && !o.unrecovered()
}

// unrecovered reports whether what is desired has to search for what a killed apply of today's inputs
// was creating, or has failed to import what that created. Only their root may declare it, not the one before.
func (o Observed) unrecovered() bool {
	failed := func(r Run) bool { return r.Outcome != nil && r.Outcome.Reason == string(result.ReasonRecovery) }
	killed := func(r Run) bool {
		res := r.result()
		return r.Op == naming.Apply && r.InputsHash == o.Desired.InputsHash && r.Outcome != nil && !r.Outcome.Untouched && (res == nil || res.Journal != "")
	}
	return (o.State.Searchable || slices.ContainsFunc(o.ofDesired(), failed)) && slices.ContainsFunc(o.Runs, killed)
}
