package forget

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
)

// Remnant is an object that is still stored for a forgotten stack.
type Remnant struct {
	Kind string // "secret" or "lease"
	metav1.ObjectMeta
}

// suffixLabels are the labels whose value is the suffix of the state that a Secret belongs to.
var suffixLabels = []string{
	naming.LabelCopySuffix, naming.LabelDamaged, naming.LabelJournal, naming.LabelPlan, naming.LabelDrift,
	history.Label, history.LabelLog, approval.Label, requirement.Label,
}

// Remnants returns what is left of a forgotten stack, in the order in which to delete it. The parameter secrets has the
// Secrets of the namespace. It returns an error if the stack is not forgotten, or is in use.
func (r Request) Remnants(ctx context.Context, secrets []metav1.PartialObjectMetadata) (all []Remnant, _ error) {
	p, err := r.Look(ctx)
	if err != nil {
		return nil, err
	}
	if err := r.checkAbandoned(ctx, p); err != nil {
		return nil, err
	}
	for _, l := range p.leases {
		if l.Name == podlease.Name(r.Suffix) || r.isOwnJob(lease.FromLease(&l).Job) {
			all = append(all, Remnant{"lease", l.ObjectMeta})
		}
	}
	for _, s := range secrets {
		_, _, isRescue := naming.RescuePart(r.Suffix, s.Name) // no label of a rescue set has the suffix
		hasSuffix := func(label string) bool { return s.Labels[label] == r.Suffix }
		isLabelled := slices.ContainsFunc(suffixLabels, hasSuffix) || (isRescue && s.Labels[naming.LabelRescue] != "") || r.isOwnJob(s.Labels[launch.LabelConfig])
		// a copy that a person has saved under another name has the labels too
		if isLabelled && (strings.HasPrefix(s.Name, "captf-") || strings.HasSuffix(s.Name, naming.PlanSecret(""))) {
			all = append(all, Remnant{"secret", s.ObjectMeta})
		}
	}
	// The newest copy goes last. Without it, a repeat of an interrupted purge would not see that the state was destroyed.
	newness := map[string]int{}
	for i, set := range p.Copies {
		newness[r.View().Stored(set.Name)] = len(p.Copies) - i
	}
	slices.SortStableFunc(all, func(a, b Remnant) int { return cmp.Or(a.rank()-b.rank(), newness[a.Name]-newness[b.Name]) })
	return all, nil
}

func (r Request) isOwnJob(name string) bool {
	_, own := naming.ParseJob(r.Object, name)
	return own && !r.Misplaced()
}

// rank lets an interrupted purge be repeated. The stack is found by its history or its backups, so those go last. And
// the part of a copy that marks it as forgotten outlasts the others, or the state would look lost.
func (m Remnant) rank() int {
	switch {
	case m.Annotations[copies.Forgotten] != "":
		return 2
	case m.Labels[history.Label] != "":
		return 1
	}
	return 0
}

// checkAbandoned returns an error unless the stack is forgotten, no standalone run is at work, and no question is open.
func (r Request) checkAbandoned(ctx context.Context, p Present) error {
	if !p.Nothing() {
		return fmt.Errorf("it is not forgotten, or has been used since: `%s state forget %s` comes first", r.Captf, r.Target)
	}
	holder, err := podlease.Read(ctx, r.Clients.Leases, r.Suffix)
	if holder.Pod != "" {
		var pod *corev1.Pod
		pod, err = r.Clients.Pods.Get(ctx, holder.Pod, metav1.GetOptions{})
		if err == nil && pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed {
			return fmt.Errorf("pod %s is running: wait for it to end", pod.Name)
		}
	}
	if err != nil && !absent.Is(err) {
		return err
	}
	ledger, err := r.histories().Approvals(naming.Suffix(r.Object)).Read(ctx)
	if open := (question.Facts{Approvals: ledger}).Open(); len(open) > 0 {
		return fmt.Errorf("a question about %s is open: `%s state recover %s` shows it", open[0].Address, r.Captf, r.Target)
	}
	return err
}

// Purge deletes the remnants in their order. It stops at one that has changed since it was listed.
func (r Request) Purge(ctx context.Context, all []Remnant) error {
	for _, m := range all {
		remove := r.Clients.Secrets.Delete
		if m.Kind == "lease" {
			remove = r.Clients.Leases.Delete
		}
		err := remove(ctx, m.Name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{ResourceVersion: &m.ResourceVersion}})
		if err != nil && !absent.Is(err) {
			return fmt.Errorf("delete %s %s: %w; repeat the command", m.Kind, m.Name, err)
		}
	}
	return nil
}
