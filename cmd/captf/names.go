package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// known returns an error if nothing exists for a stack, not even a lock Lease, because the name or the namespace is
// then probably wrong. If the user may not look for a state, it returns nil, since a state may exist.
func (cl *cluster) known(ctx context.Context, o naming.Object, found lock.Finding) error {
	if found.Lock.ResourceVersion != "" {
		return nil
	}
	there, err := cl.hasAny(ctx, o)
	if there || apierrors.IsForbidden(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("find the state of %s: %w", cl.name(o), err)
	}
	text := fmt.Sprintf("NotFound: namespace %s has neither a state nor a lock of %s", o.Namespace, cl.name(o))
	if hint := cl.hint(ctx, o); hint != "" {
		return errors.New(text + "; " + hint)
	}
	return errors.New(text + ": list what exists with " + cl.captf + " state ls, or give another namespace with -n")
}

// hasAny reports whether a stack has a state, a backup or a Lease.
func (cl *cluster) hasAny(ctx context.Context, o naming.Object) (bool, error) {
	suffix := naming.Suffix(o)
	// Look the state's Secret up by name, since it may lack the labels that the inventory lists by.
	_, err := cl.Secrets.Get(ctx, naming.StateSecret(suffix, 0), metav1.GetOptions{})
	if !absent.Is(err) {
		return err == nil, err
	}
	all, err := cl.inventory().List(ctx)
	return slices.ContainsFunc(all, func(e *inventory.Entry) bool { return e.Suffix == suffix }), err
}

// withNames adds a "did you mean" with similar stacks to the error that a state was not found. It returns other errors
// unchanged.
func (cl *cluster) withNames(ctx context.Context, o naming.Object, err error) error {
	if !errors.Is(err, state.NotFound) {
		return err
	}
	if hint := cl.hint(ctx, o); hint != "" {
		return fmt.Errorf("%w; %s", err, hint)
	}
	return err
}

// hint returns a suggestion for a stack of which nothing exists: that its namespace is missing, or the names of similar
// stacks. It returns "" if there is nothing to suggest.
func (cl *cluster) hint(ctx context.Context, o naming.Object) string {
	if err := cl.inventory().Exists(ctx); err != nil {
		return err.Error()
	}
	return didYouMean(cl.inventory().Similar(ctx, o))
}

// none returns text, the message for an empty list of a stack's backups or leases. It adds the names of similar stacks
// if nothing at all exists for this one. n is the number of items that were found.
func (cl *cluster) none(ctx context.Context, o naming.Object, n int, text string) string {
	if n > 0 {
		return text
	}
	if there, err := cl.hasAny(ctx, o); there || err != nil {
		return text
	}
	if hint := didYouMean(cl.inventory().Similar(ctx, o)); hint != "" {
		return fmt.Sprintf("%s Nothing exists for %s: %s", text, cl.name(o), hint)
	}
	return text
}

func didYouMean(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "did you mean " + strings.Join(names, " or ") + "?"
}

// name returns the stack's name as the user has typed it, or else its full name.
func (cl *cluster) name(o naming.Object) string { return cmp.Or(cl.typed, inventory.Name(o)) }

// shownCluster returns the Cluster API cluster of a stack, for display. It returns "" if the cluster just has the
// stack's own name, as is the default for a stack of captf launch.
func shownCluster(o naming.Object) string {
	if o.Kind == naming.Cluster && o.Cluster == o.Name {
		return ""
	}
	if isMachine(o) {
		return table.OrDash(o.Cluster)
	}
	return o.Cluster
}

func isMachine(o naming.Object) bool { return o.Kind == naming.Machine || o.Kind == naming.MachinePool }

// withoutEmptyColumn returns a table without the column of this title, unless a row has something in it.
// A table without headings keeps all columns, because scripts count them.
func (o *output) withoutEmptyColumn(title string, heading []string, rows [][]string) ([]string, [][]string) {
	column := slices.Index(heading, title)
	if o.noHeaders || slices.ContainsFunc(rows, func(row []string) bool { return row[column] != "" }) {
		return heading, rows
	}
	for i, row := range rows {
		rows[i] = slices.Delete(row, column, column+1)
	}
	return slices.Delete(heading, column, column+1), rows
}
