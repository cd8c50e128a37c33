package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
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
	names = slices.DeleteFunc(names, func(name string) bool {
		return !isRendered || slices.Contains(root.Declared, name) || declaresBeside(s.Files, name)
	})
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("the rendered root does not pass %s to the module, which would use its default: the controller has to name each variable in Root.Declared",
		strings.Join(names, ", "))
}

// declaresBeside reports whether a file that the controller has added to a rendered root declares the variable, for
// example to configure a provider.
func declaresBeside(files map[string][]byte, variable string) bool {
	block := regexp.MustCompile(`\bvariable\s+"?` + regexp.QuoteMeta(variable) + `"?\s*\{`)
	for name, content := range files {
		stem, isJSON := strings.CutSuffix(name, ".json")
		if !strings.HasSuffix(stem, ".tf") && !strings.HasSuffix(stem, ".tofu") {
			continue
		}
		var inJSON struct{ Variable map[string]json.RawMessage }
		if isJSON && json.Unmarshal(content, &inJSON) == nil && inJSON.Variable[variable] != nil || !isJSON && block.Match(content) {
			return true
		}
	}
	return false
}

// warnOfUndeclared sends an event if the object was applied although its root does not declare some of its variables.
// The object stays Ready then, so no condition would show the problem.
func (p *pass) warnOfUndeclared(ctx context.Context) {
	if p.spec.undeclared == nil || !p.nextStep.applied {
		return
	}
	if err := p.events(Run{}).Send(ctx, p.spec.undeclared.Error(), event.New(eventUndeclared, "%v", p.spec.undeclared)); err != nil {
		p.log().Warn("the event could not be sent", "object", p.id.String(), "error", err)
	}
}
