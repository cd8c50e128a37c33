package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// permission holds the flags --id and --foreign, with which the user confirms which lock to release.
type permission struct {
	id      string
	foreign bool
}

func (a *app) newLockReleaseCommand() *cobra.Command {
	which, out, may := &objectFlags{}, &output{}, permission{}
	c := &cobra.Command{
		Use: "release STACK", Short: "Release a lock whose holder is dead",
		Annotations: stackfile.Changes.Annotations(),
		Long: `Release a lock whose holder is dead. A stale lock, whose holder was a pod of the stack's own Jobs that is
gone or has ended, is released at once. Any other lock is released only with --foreign and its ID: make sure that its
holder is dead first. If somebody else takes the lock in the meantime, it is left alone.`,
		Args: which.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error { return a.release(c.Context(), which, args, may, out) },
	}
	which.flags(c)
	out.flags(c)
	c.Flags().StringVar(&may.id, "id", "", "the lock's ID, as lock show prints it")
	c.Flags().BoolVar(&may.foreign, "foreign", false, "release the lock even if its holder may be alive; needs --id")
	return c
}

// releaseView is the outcome of a release.
type releaseView struct {
	Outcome lock.Outcome `json:"outcome"`
	Lock    lockView     `json:"lock"` // the lock as it was before the release
}

func (a *app) release(ctx context.Context, which *objectFlags, args []string, may permission, out *output) error {
	if may.foreign && may.id == "" {
		return cmdline.Usagef("--foreign needs --id, the lock's ID as lock show prints it")
	}
	cl, found, v, err := a.findLock(ctx, which, args)
	if err != nil {
		return err
	}
	if err := allowed(found, may); err != nil {
		// show the lock first; the refusal below is the error to report
		_ = table.Write(a.streams.ErrOut, nil, v.rows(a.now()))
		return fmt.Errorf("release the lock of %s: %w", v.name, err)
	}
	done, err := lock.Release(ctx, cl.client.CoordinationV1().Leases(cl.namespace), v.Lease, found.Lock.ID())
	if err != nil {
		return err
	}
	if done.Outcome == lock.HeldByOther {
		return fmt.Errorf("release the lock of %s: %s has taken it in the meantime, so it was left alone", v.name, done.Holder)
	}
	return a.print(out, releaseView{done.Outcome, v}, func() error {
		_, err := fmt.Fprintf(a.streams.Out, "%s\n", table.Printable(released(done.Outcome, v)))
		return err
	})
}

var (
	errOtherID = errors.New("its ID is not the one given with --id")
	errAlive   = errors.New("its holder is alive")
	errProxy   = errors.New("it tells the next Job to release the lock in the root's own backend: launch one, or release that lock with force-unlock and this one with --foreign and --id")
	errNotDead = errors.New("the holder may still be alive: to release the lock anyway, give --foreign and --id")
)

// allowed returns an error if the user may not release the lock.
func allowed(f lock.Finding, may permission) error {
	switch {
	case !f.Lock.Held():
		return nil
	case may.id != "" && may.id != f.Lock.ID():
		return errOtherID
	case f.Verdict == lock.Stale && f.Lock.Info.Operation == naming.OperationProxy && !may.foreign:
		return errProxy
	case f.Verdict == lock.Stale, may.foreign && may.id != "":
		return nil
	}
	if f.Verdict == lock.Alive {
		return fmt.Errorf("%w: pod %s has not ended: wait for it, or delete it", errAlive, f.Lock.Info.Host())
	}
	return errNotDead
}

func released(outcome lock.Outcome, v lockView) string {
	if outcome == lock.AlreadyUnlocked {
		return "nobody holds the lock of " + v.name
	}
	return fmt.Sprintf("released the lock %s of %s, which %s held for %s", v.ID, v.name, table.OrDash(v.Who), table.OrDash(v.Operation))
}
