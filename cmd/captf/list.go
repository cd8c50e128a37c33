package main

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
)

// listView is one row of captf state ls.
type listView struct {
	Object    string       `json:"object"` // the stack's full name; empty if the labels do not give it
	Namespace string       `json:"namespace"`
	Cluster   string       `json:"cluster,omitempty"`
	Suffix    string       `json:"suffix"`
	Secrets   int          `json:"secrets"`
	Backups   int          `json:"backups"` // the number of backups and rescue sets
	Lock      lock.Verdict `json:"lock"`
	Job       string       `json:"job,omitempty"` // the holder of the run lease
	Created   *time.Time   `json:"created,omitempty"`
	State     *stateView   `json:"state,omitempty"` // only with -o wide

	name, shownCluster string
}

func (a *app) newStateListCommand() *cobra.Command {
	all, out := false, &output{}
	c := &cobra.Command{
		Use: "ls", Aliases: []string{"list"}, Short: "List the states of a namespace, with their locks and running Jobs",
		Long: `List the states of a namespace, with their locks and running Jobs. The states themselves are only read with -o wide.`,
		Args: exactArgs(0, "no argument"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, _ []string) error {
			views, err := listIn(c.Context(), a, all, func(cl *cluster) ([]listView, error) {
				views, err := cl.list(c.Context(), out.wide())
				if err != nil {
					return nil, err
				}
				return views, a.noteBareStates(c.Context(), cl, func(namespace, suffix string) bool {
					return slices.ContainsFunc(views, func(v listView) bool { return v.Namespace == namespace && v.Suffix == suffix })
				})
			})
			if err != nil {
				return err
			}
			return a.print(out, views, func() error { return a.listTable(out, views, all) })
		},
	}
	c.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list the states of all namespaces")
	out.listFlags(c, asWide)
	return c
}

// listIn calls the function list for the chosen namespace, or for all namespaces. If the result is empty and the
// namespace does not exist, it returns an error.
func listIn[View any](ctx context.Context, a *app, allNamespaces bool, list func(*cluster) ([]View, error)) ([]View, error) {
	cl, err := a.connect()
	if err != nil {
		return nil, err
	}
	if allNamespaces {
		cl.namespace = metav1.NamespaceAll
	}
	views, err := list(cl)
	if err == nil && len(views) == 0 {
		err = cl.inventory().Exists(ctx)
	}
	return views, err
}

func (cl *cluster) list(ctx context.Context, read bool) ([]listView, error) {
	all, err := cl.inventory().List(ctx)
	if err != nil {
		return nil, err
	}
	views := []listView{}
	plainName := inventory.PlainNames(inventory.Objects(all))
	var in *cluster
	for _, e := range all { // sorted by namespace
		if in == nil || in.namespace != e.Object.Namespace {
			in = cl.in(e.Object.Namespace)
			if read {
				in, err = in.listed(ctx)
			}
			if err != nil {
				return nil, err
			}
		}
		v, err := in.viewEntry(ctx, e, read)
		if err != nil {
			return nil, err
		}
		v.name = plainName(e.Object)
		v.shownCluster = shownCluster(e.Object)
		views = append(views, v)
	}
	return views, nil
}

// in returns a copy of cl for another namespace of the same cluster.
func (cl *cluster) in(namespace string) *cluster {
	other := *cl
	other.namespace, other.Clients = namespace, launch.NewClients(cl.client, namespace)
	return &other
}

func (cl *cluster) viewEntry(ctx context.Context, e *inventory.Entry, read bool) (listView, error) {
	v := listView{
		Namespace: e.Object.Namespace, Cluster: e.Object.Cluster, Suffix: e.Suffix, Secrets: len(e.Chunks), Backups: len(e.Copies), Created: created(e),
	}
	if e.Run != nil {
		v.Job = lease.FromLease(e.Run).Job
	}
	var err error
	if v.Lock, err = cl.verdict(ctx, e); err != nil || !e.Exact() {
		return v, err
	}
	v.Object = inventory.Name(e.Object)
	// Also check a stack that has only backups, because its state may be lost.
	if read && len(e.Chunks)+len(e.Copies) > 0 {
		s, err := cl.readState(ctx, e.Object, nil)
		v.State = &s
		return v, err
	}
	return v, nil
}

// verdict says whether the lock of a listed stack is free, and if not, whether its holder is alive. The holder's pod
// must be read after the lock, or a pod that has just taken the lock could seem to be gone.
func (cl *cluster) verdict(ctx context.Context, e *inventory.Entry) (lock.Verdict, error) {
	l := lock.FromLease(e.Lock)
	if !l.Held() {
		return lock.Free, nil
	}
	found, err := cl.checkLock(ctx, e.Object)
	if err != nil || !e.Exact() {
		return lock.Foreign, err
	}
	return found.Verdict, nil
}

// created returns the creation time of the oldest Secret of the state.
func created(e *inventory.Entry) *time.Time {
	var oldest *time.Time
	for _, s := range e.Chunks {
		if t := s.CreationTimestamp.Time; oldest == nil || t.Before(*oldest) {
			oldest = &t
		}
	}
	return oldest
}

func (a *app) listTable(out *output, views []listView, all bool) error {
	heading := []string{"STACK", "CLUSTER", "SECRETS", "BACKUPS", "LOCK", "JOB", "AGE"}
	if all {
		heading = append([]string{"NAMESPACE"}, heading...)
	}
	if out.wide() {
		heading = append(heading, "READABLE", "SERIAL", "RESOURCES", "SUFFIX")
	}
	var rows [][]string
	for _, v := range views {
		rows = append(rows, v.row(a.now(), all, out.wide()))
	}
	heading, rows = out.withoutEmptyColumn("CLUSTER", heading, rows)
	return a.list(out, heading, rows, "No state here belongs to a stack.")
}

func (v listView) row(now time.Time, all, wide bool) []string {
	name, age := v.name, ""
	if v.Object == "" {
		name = "--suffix " + v.Suffix
	}
	if v.Created != nil {
		age = duration.HumanDuration(now.Sub(*v.Created))
	}
	row := []string{name, v.shownCluster, strconv.Itoa(v.Secrets), strconv.Itoa(v.Backups), string(v.Lock), v.Job, age}
	if all {
		row = append([]string{v.Namespace}, row...)
	}
	if wide {
		row = append(row, v.State.wide()...)
		row = append(row, v.Suffix)
	}
	return row
}

// wide returns the cells READABLE, SERIAL and RESOURCES of -o wide. They are empty if v is nil, because the state was
// not read.
func (v *stateView) wide() []string {
	switch {
	case v == nil:
		return []string{"", "", ""}
	case v.Summary == nil:
		return []string{v.Reason, "", ""}
	case v.Summary.Resources == nil:
		return []string{v.Reason, strconv.FormatUint(v.Summary.Serial, 10), ""}
	}
	return []string{v.Reason, strconv.FormatUint(v.Summary.Serial, 10), strconv.Itoa(*v.Summary.Resources)}
}
