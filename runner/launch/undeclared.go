package launch

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/event"
)

const eventUndeclared event.Reason = "VariablesUndeclared"

// checkDeclared returns an error if the spec has a value for a variable that its rendered root does not declare. A
// runtime only warns of that, and the module gets its default.
func (s Spec) checkDeclared() error {
	names := slices.Sorted(maps.Keys(s.Variables))
	for _, source := range s.VariablesFrom {
		names = append(names, source.Name)
	}
	if len(names) == 0 {
		return nil
	}
	root, isRendered := RenderedRoot(s.Files)
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(root.Declared, name) || mayDeclareBeside(s.Files, name) })
	if !isRendered || len(names) == 0 {
		return nil
	}
	return fmt.Errorf("the rendered root does not pass %s to the module, which would use its default: the controller has to name each variable in Root.Declared",
		strings.Join(names, ", "))
}

// mayDeclareBeside reports whether a file that the controller has added to a rendered root may declare the variable, for
// example to configure a provider.
func mayDeclareBeside(files map[string][]byte, variable string) bool {
	for name, content := range files {
		stem := strings.TrimSuffix(name, ".json")
		isConfig := strings.HasSuffix(stem, ".tf") || strings.HasSuffix(stem, ".tofu")
		if isConfig && name != mainFile && bytes.Contains(content, []byte(variable)) {
			return true
		}
	}
	return false
}

// warnOfUndeclared sends an event for an object that was applied without some of its values. That object stays Ready,
// so no condition says it.
func (p *pass) warnOfUndeclared(ctx context.Context) {
	if p.spec.undeclared == nil || !p.nextStep.applied {
		return
	}
	if err := p.events(Run{}).Send(ctx, p.spec.undeclared.Error(), event.New(eventUndeclared, "%v", p.spec.undeclared)); err != nil {
		p.log().Warn("the event could not be sent", "object", p.id.String(), "error", err)
	}
}
