package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/state/copies/clientgo"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/state"
)

// copyView is how a backup or a rescue set is printed.
type copyView struct {
	Name     string        `json:"name"`
	Origin   copies.Origin `json:"origin"`
	Serial   uint64        `json:"serial"`
	Lineage  string        `json:"lineage"`
	Time     time.Time     `json:"time"`
	Complete bool          `json:"complete"`
	Secrets  int           `json:"secrets"`
	Size     int64         `json:"compressedBytes"`
	Digest   string        `json:"digest"`
}

func viewCopies(sets []copies.Set, only func(copies.Set) bool) []copyView {
	views := []copyView{}
	for _, s := range sets {
		if only == nil || only(s) {
			views = append(views, viewCopy(s))
		}
	}
	return views
}

func viewCopy(s copies.Set) copyView {
	return copyView{
		Name: s.Name, Origin: s.Origin, Serial: s.Serial, Lineage: s.Lineage, Time: s.Time, Complete: s.Complete(),
		Secrets: len(s.Secrets()), Size: s.Size, Digest: "sha256:" + s.Digest,
	}
}

func isRescue(s copies.Set) bool { return s.Origin == copies.Rescue }

func (a *app) newRescueCommand() *cobra.Command {
	return a.newCopiesCommand("rescue", "List rescue sets: states that runs could not save in their backend", isRescue)
}

// newCopiesCommand returns a command that lists a stack's backups and rescue sets. If the filter in the last parameter
// is not nil, the command lists just the copies for which it returns true.
func (a *app) newCopiesCommand(name, short string, only func(copies.Set) bool) *cobra.Command {
	which, out := &objectFlags{}, &output{}
	c := &cobra.Command{
		Use: name + " STACK", Short: short, Args: which.args, ValidArgsFunction: a.completeObject,
		Annotations: stackfile.Reads.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			cl, o, err := a.object(c.Context(), which, args)
			if bare, isBare := errors.AsType[bareState](err); isBare && only != nil {
				return a.listBareRescues(c.Context(), bare, out)
			}
			if err != nil {
				return err
			}
			sets, err := cl.storedCopies().List(c.Context(), o)
			if err == nil && len(sets) == 0 {
				err = cl.inventory().Exists(c.Context())
			}
			if err != nil {
				return err
			}
			views := viewCopies(sets, only)
			return a.print(out, views, func() error { return a.copyTable(out, views, cl.none(c.Context(), o, len(sets), noCopy[name])) })
		},
	}
	which.flags(c)
	out.listFlags(c)
	return c
}

func (a *app) listBareRescues(ctx context.Context, b bareState, out *output) error {
	sets, err := b.cl.storedCopies().ListBySuffix(ctx, b.suffix)
	if err != nil {
		return err
	}
	views := viewCopies(sets, isRescue)
	if err := a.print(out, views, func() error { return a.copyTable(out, views, noCopy["rescue"]) }); err != nil {
		return err
	}
	lines, err := b.afterRescue(ctx, sets)
	for _, line := range lines {
		a.note(line)
	}
	return err
}

var noCopy = map[string]string{"backups": "No backups or rescue sets.", "rescue": "No rescue sets."}

func (a *app) copyTable(out *output, views []copyView, none string) error {
	var rows [][]string
	for _, v := range views {
		rows = append(rows, []string{
			v.Name, string(v.Origin), strconv.FormatUint(v.Serial, 10), v.Lineage, duration.HumanDuration(a.now().Sub(v.Time)),
			strconv.FormatInt(v.Size, 10), incomplete(v.Complete),
		})
	}
	return a.list(out, []string{"NAME", "ORIGIN", "SERIAL", "LINEAGE", "AGE", "BYTES", "COMPLETE"}, rows, none)
}

func incomplete(complete bool) string {
	if complete {
		return "yes"
	}
	return "no: it cannot be restored"
}

// backupView is the outcome of a backup.
type backupView struct {
	Made   bool     `json:"made"` // false if a backup of this state already existed
	Backup copyView `json:"backup"`
}

func (a *app) newBackupCommand() *cobra.Command {
	which, out := &objectFlags{}, &output{}
	c := &cobra.Command{
		Use: "backup STACK", Short: "Back up a state",
		Annotations: stackfile.Changes.Annotations(),
		Args:        which.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			cl, o, err := a.objectInCluster(c.Context(), which, args)
			if err != nil {
				return err
			}
			from, err := cl.chunks().Gather(c.Context(), o)
			if err != nil {
				return err
			}
			set, made, err := cl.storedCopies().Take(c.Context(), clientgo.State(from))
			if errors.Is(err, state.NotFound) {
				// if backups show that there was a state, report it as lost
				err = cmp.Or(cl.copies().CheckMissing(c.Context(), o), err)
			}
			if err != nil {
				return cl.withNames(c.Context(), o, err)
			}
			return a.print(out, backupView{made, viewCopy(set)}, func() error { return a.backupText(set, made) })
		},
	}
	which.flags(c)
	out.flags(c)
	return c
}

func (a *app) backupText(set copies.Set, made bool) error {
	text := "backed up as %s (serial %d)"
	if !made {
		text = "already backed up as %s (serial %d)"
	}
	_, err := fmt.Fprintln(a.streams.Out, table.Printable(fmt.Sprintf(text, set.Name, set.Serial)))
	return err
}
