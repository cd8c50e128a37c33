// Package lastapply finds the last applies of many stacks with few requests, and says whether each stack is still as
// its apply has left it. Start with [List].
package lastapply

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// Namespace has the metadata of the Secrets of one namespace.
type Namespace struct {
	client  kubernetes.Interface
	name    string
	secrets map[string]metav1.ObjectMeta // by name
	kinds   []naming.Kind                // those that the stacks have
}

// List reads a namespace. It reads no Secret's data, because a record has a whole upload.
func List(ctx context.Context, client kubernetes.Interface, name string) (*Namespace, error) {
	listed, err := inventory.Namespace{Client: client, Name: name}.Secrets(ctx, "!"+naming.LabelCopySuffix)
	if err != nil {
		return nil, err
	}
	n := &Namespace{client: client, name: name, secrets: map[string]metav1.ObjectMeta{}}
	for _, secret := range listed {
		n.secrets[secret.Name] = secret.ObjectMeta
		if kind := naming.Kind(secret.Labels[naming.LabelOwnerKind]); kind != "" && !slices.Contains(n.kinds, kind) {
			n.kinds = append(n.kinds, kind)
		}
	}
	return n, nil
}

func (n *Namespace) has(secret string) bool {
	_, exists := n.secrets[secret]
	return exists
}

// Apply is the last successful apply of a stack.
type Apply struct {
	// Record is the record of that apply, without its files.
	Record launch.Record
	// RequiresApproval is true if the stack now requires an approval.
	RequiresApproval bool

	namespace *Namespace
	stack     naming.Object
	origin    string // the config Secret of its Job
}

// Find returns the last apply of the stack that an argument names. It returns nil if none is recorded, or if the argument
// does not name exactly one stack that has a state.
func (n *Namespace) Find(arg string) *Apply {
	target, err := inventory.ParseTarget(arg)
	var found []naming.Object
	for _, kind := range n.kinds {
		stack := naming.Object{Kind: kind, Namespace: n.name, Name: target.Name}
		isMeant := kind == target.Kind || target.Kind == "" && (target.Resource == "" || inventory.Spells(target.Resource, kind))
		if isMeant && stack.Validate() == nil && n.has(naming.StateSecret(naming.Suffix(stack), 0)) {
			found = append(found, stack)
		}
	}
	if err != nil || len(found) != 1 {
		return nil
	}
	suffix := naming.Suffix(found[0])
	kept := rootstore.Described(n.secrets[rootslot.Applied.Secret(suffix)])
	a := &Apply{RequiresApproval: n.has(approval.RequirementSecret(suffix)), namespace: n, stack: found[0], origin: kept.Origin}
	if json.Unmarshal([]byte(kept.Record), &a.Record) != nil {
		return nil
	}
	return a
}

// Disturbance returns why the stack may no longer be as the apply has left it, as the rest of a sentence that starts
// with the stack's name. It returns "" if nothing but drift checks and refreshes have written its state, and it waits
// for nothing.
func (a *Apply) Disturbance(ctx context.Context) (string, error) {
	n, suffix := a.namespace, naming.Suffix(a.stack)
	if slices.ContainsFunc([]string{rootslot.Unfinished.Secret(suffix), rootslot.Targeted.Secret(suffix)}, n.has) {
		return "has had an unfinished apply, or one with --target", nil
	}
	if n.has(naming.JournalSecret(suffix)) {
		return "waits for a recovery", nil
	}
	secrets := n.client.CoreV1().Secrets(n.name)
	set, err := chunks.API{Secrets: secrets}.GatherByName(ctx, a.stack)
	if err != nil {
		return "", err
	}
	if len(set.Found) == 0 {
		return "has lost its state", nil
	}
	past, err := store.Store{Secrets: secrets}.Read(ctx, suffix)
	if err != nil { // a damaged history is no error here, because it does not stop a launch
		return "has a history that cannot be read", ctx.Err()
	}
	first := set.Found[0]
	isElsewhere := state.CheckPointer(first.Data[state.DataKey]) != nil
	if why := judgeRuns(past.Runs, a.origin, isElsewhere); why != "" {
		return why, nil
	}
	if first.Annotations[provenance.AnnotationAppliedState] == "" {
		return "has a state that is not known to be that of its last apply", nil
	}
	if IsOverwritten(set) {
		return "has a state that was written after its last apply", nil
	}
	return "", nil
}

// IsOverwritten reports whether a state is known to differ from what its last apply, and the drift checks and refreshes
// since, have left.
func IsOverwritten(set *chunks.Set) bool {
	return slices.ContainsFunc(set.Found, func(secret corev1.Secret) bool {
		applied := secret.Annotations[provenance.AnnotationAppliedState]
		return applied != "" && applied != set.Version()
	})
}

// judgeRuns is the part of [Apply.Disturbance] that goes by the history, oldest first. origin identifies the recorded
// apply. isElsewhere is true if the state is in a backend of the root module, where only the history tells of a write.
// It is a pure function.
func judgeRuns(runs []history.Run, origin string, isElsewhere bool) string {
	summary := history.Summarize(runs, runs)
	if summary.Applied == nil || rootstore.ConfigName(summary.Applied.Job) != origin {
		return "has a history that does not end with its recorded apply"
	}
	for _, r := range slices.Backward(runs) {
		if r.UID == summary.Applied.UID {
			break
		}
		switch {
		case r.Op == naming.Plan || r.Op == naming.Drift || r.Op == naming.Refresh:
		case r.Refused() && !r.Unfinished && r.Recovered == 0:
		case r.Op == naming.Exec && r.Outcome != history.Running && !isElsewhere: // if it has written the state, Disturbance sees that in the Secrets
		default:
			return fmt.Sprintf("has had the %s of %s since its last complete apply", r.Op, r.Name())
		}
	}
	if summary.Waits != "" {
		return fmt.Sprintf("waits for a person: %s", summary.Waits)
	}
	return ""
}
