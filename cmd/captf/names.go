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

	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// known returns an error if the object has neither a lock Lease nor anything else: the name or the
// namespace is probably wrong. If the user may not look for a state, there is no error, since one
// may exist.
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

// hasAny reports whether anything exists for an object.
func (cl *cluster) hasAny(ctx context.Context, o naming.Object) (bool, error) {
	suffix := naming.Suffix(o)
	// Look it up by name, since it may lack the labels that the inventory uses.
	_, err := cl.Secrets.Get(ctx, naming.StateSecret(suffix, 0), metav1.GetOptions{})
	if !absent.Is(err) {
		return err == nil, err
	}
	all, err := cl.inventory().List(ctx)
	return slices.ContainsFunc(all, func(e *inventory.Entry) bool { return e.Suffix == suffix }), err
}

// withNames adds to a NotFound error which object the user may have meant.
func (cl *cluster) withNames(ctx context.Context, o naming.Object, err error) error {
	if !errors.Is(err, state.NotFound) {
		return err
	}
	if hint := cl.hint(ctx, o); hint != "" {
		return fmt.Errorf("%w; %s", err, hint)
	}
	return err
}

// hint says what may be wrong with the name of an object that has nothing. It is empty if there is
// nothing to suggest.
func (cl *cluster) hint(ctx context.Context, o naming.Object) string {
	if err := cl.inventory().Exists(ctx); err != nil {
		return err.Error()
	}
	return didYouMean(cl.inventory().Similar(ctx, o))
}

// none returns the text for an empty list of an object's things, with a hint if the name may be
// wrong.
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

// name returns what the user calls the stack of the command.
func (cl *cluster) name(o naming.Object) string { return cmp.Or(cl.typed, inventory.Name(o)) }

// shownCluster returns the Cluster API cluster of a stack. It is empty for a stack that is its own cluster, as
// every launched one is.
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
