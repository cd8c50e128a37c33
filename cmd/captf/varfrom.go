package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	ctyjson "github.com/zclconf/go-cty/cty/json"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// missingValue is the error for an output that does not exist until its stack is applied.
type missingValue struct {
	stack string
	cause error
}

func (m missingValue) Error() string { return fmt.Sprintf("%v; apply %s first", m.cause, m.stack) }

// outputFor reads the output that a --var-from names, as captf output does. It is a launchcmd.Env.Output.
func (a *app) outputFor(ctx context.Context, r stackfile.Reading) (state.Output, error) {
	there := a.at(a.kubeTargetOf(r))
	// Nearly every stack has the default kind. With the kind in its name, it is found without a list of its namespace.
	outputs, err := there.finalOutputs(ctx, inventory.Name(naming.Object{Kind: naming.Cluster, Name: r.Stack}), r.Output)
	if errors.Is(err, state.NotFound) {
		outputs, err = there.finalOutputs(ctx, r.Stack, r.Output)
	}
	switch {
	case errors.Is(err, state.NotFound), errors.As(err, new(inventory.NoMatch)):
		_, namespace, _ := there.flags.load() // it has just been loaded
		return state.Output{}, missingValue{r.Stack, fmt.Errorf("namespace %s has no state of %s", namespace, r.Stack)}
	case errors.Is(err, state.Elsewhere), errors.Is(err, state.Encrypted): // no Job has copied its outputs
		return state.Output{}, missingValue{r.Stack, err}
	case err != nil:
		return state.Output{}, err
	}
	value, err := findOutput(outputs, r.Output)
	if err == nil && value.IsNull() { // the variable could get its default
		err = fmt.Errorf("the output %s is null", r.Output)
	}
	if err != nil {
		return state.Output{}, missingValue{r.Stack, err}
	}
	holder, isOwnOutput := outputs[r.Output]
	if !isOwnOutput {
		holder = outputs[naming.ModuleOutput]
	}
	text, err := ctyjson.Marshal(value, value.Type())
	return state.Output{Value: text, Sensitive: holder.Sensitive}, err
}

// kubeTargetOf returns where an apply has recorded the stack of a reading, or else where the stack file has it.
func (a *app) kubeTargetOf(r stackfile.Reading) stackfile.KubeTarget {
	switch {
	case r.Recorded != nil:
		return *r.Recorded
	case a.file != nil:
		return a.file.KubeTargetOf(r.Stack)
	}
	return stackfile.KubeTarget{}
}

// at returns an app for the context and the namespace of another stack: those of target, or else the typed ones. What
// the file gives the command's own stack does not count.
func (a *app) at(target stackfile.KubeTarget) *app {
	typed := func(key string) string {
		if flag := a.flags.flags.Lookup(key); cmdline.Supplied(flag) == 0 {
			return flag.Value.String()
		}
		return ""
	}
	there := a.trial()
	there.now, there.getenv, there.shared = a.now, a.getenv, a.shared
	there.flags = new(*a.flags)
	there.flags.overrides.CurrentContext = cmp.Or(target.Context, typed(clientcmd.FlagContext))
	there.flags.overrides.Context.Namespace = cmp.Or(target.Namespace, typed(clientcmd.FlagNamespace))
	return there
}

// finalOutputs returns the outputs of a stack, or [launchcmd.Changing]. wanted is the name of the one that matters.
func (a *app) finalOutputs(ctx context.Context, stack, wanted string) (map[string]state.Output, error) {
	f := &outputFlags{}
	cl, o, err := a.object(ctx, &f.objectFlags, []string{stack})
	if err != nil {
		return nil, err
	}
	leases, err := cl.leasesOf(ctx, o, a.now())
	if err != nil {
		return nil, err
	}
	for _, l := range leases {
		if l.Status == lease.Live && slices.Contains([]naming.Op{naming.Apply, naming.Destroy, naming.Restore}, naming.Op(l.Op)) {
			return nil, launchcmd.Changing{Job: l.Job}
		}
	}
	return a.outputsOf(ctx, f, []string{stack}, []string{wanted})
}
