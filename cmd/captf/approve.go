package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func (a *app) newApproveCommand() *cobra.Command {
	var hash string
	c := &cobra.Command{
		Use: "approve NAME", Short: "Approve the plan for which a Workspace waits",
		Long: `Show the plan for which a Workspace waits, and approve it if you answer yes.

You need the rights to get and patch the Workspace, and without --hash to list Secrets. No role that comes with captf
is meant for that. Whoever may patch a Workspace can also change what it runs.`,
		Args: exactArgs(1, "the NAME of a Workspace"),
		RunE: func(c *cobra.Command, args []string) error { return a.approve(c.Context(), args[0], hash) },
	}
	c.Flags().StringVar(&hash, "hash", "", "approve without a question, but only if the plan that waits has this whole `hash`")
	return c
}

// approve approves the pending plan of the Workspace that arg names, but only if the plan has this hash. If hash is
// empty, it shows the plan and asks the user.
func (a *app) approve(ctx context.Context, arg, hash string) error {
	name, ok := workspaceName(arg)
	if !ok {
		return cmdline.Usagef("%q is not the name of a Workspace: the plan of a launched stack is approved with launch apply --approve", arg)
	}
	cl, err := a.connect()
	if err != nil {
		return err
	}
	w, err := cl.workspace(ctx, name)
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("%w: the plan of a launched stack is approved with %s launch apply %s -f DIR --approve HASH", err, cl.captf, name)
	}
	if err != nil {
		return err
	}
	if err := w.awaitsApproval(); err != nil {
		return err
	}
	if hash == "" {
		hash, err = a.askAboutPlan(ctx, cl, w)
		if err != nil {
			return err
		}
	} else if hash != w.Status.Plan {
		return fmt.Errorf("nothing was approved, because the plan of %s that waits has another hash: review it with %s approve %s -n %s", name, cl.captf, name, cl.namespace)
	}
	// The patch needs no resourceVersion. The hash approves only the plan that was shown, whatever else has changed in
	// the Workspace.
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"approvedPlan":%q}}`, w.UID, hash)
	if err := cl.client.CoreV1().RESTClient().Patch(types.MergePatchType).AbsPath(cl.workspaces(), name).Body(patch).Do(ctx).Error(); err != nil {
		return fmt.Errorf("approve the plan of Workspace %s: %w", name, err)
	}
	_, err = fmt.Fprintf(a.streams.Out, "plan %s is approved\n", table.Printable(hash))
	return err
}

// askAboutPlan shows the plan that is waiting for approval, and returns its hash if the user answers yes.
func (a *app) askAboutPlan(ctx context.Context, cl *cluster, w workspace) (string, error) {
	plan, err := cl.newestLabelled(ctx, naming.LabelPlan, naming.Suffix(w.object()), w.Status.Plan, "")
	if err != nil {
		return "", err
	}
	a.loadWholeDiff(ctx, cl, &plan)
	if _, err := fmt.Fprint(a.streams.Out, a.reviewText(plan.Review)); err != nil {
		return "", err
	}
	if !a.confirms(ctx, "Approve this plan for Workspace "+w.Name+"? Only yes approves it: ") {
		return "", errors.New("the plan is not approved")
	}
	return plan.Hash, nil
}

// workspaceName reads NAME or workspace/NAME.
func workspaceName(arg string) (name string, ok bool) {
	t, err := inventory.ParseTarget(arg)
	ofKind := t.Kind == workspaceKind || t.Kind == "" && (t.Resource == "" || inventory.Spells(t.Resource, workspaceKind))
	valid := naming.Object{Kind: workspaceKind, Namespace: "any", Name: t.Name}.Validate() == nil
	return t.Name, err == nil && ofKind && valid
}

// awaitsApproval returns an error unless a plan for the Workspace's current spec is waiting for approval.
func (w workspace) awaitsApproval() error {
	ready := meta.FindStatusCondition(w.Status.Conditions, launch.ConditionReady)
	switch {
	case ready == nil || ready.ObservedGeneration != w.Generation:
		return fmt.Errorf("the controller has not yet seen the last change to Workspace %s: try again", w.Name)
	case w.Status.Plan == "":
		return fmt.Errorf("no plan of Workspace %s waits for approval: %s", w.Name, table.Printable(ready.Reason+": "+ready.Message))
	}
	return nil
}

// confirms asks a question, and reports whether the user has typed "yes". The end of the input and an interrupt mean
// no.
func (a *app) confirms(ctx context.Context, question string) bool {
	fmt.Fprint(a.streams.ErrOut, question)
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(a.streams.In).ReadString('\n')
		answer <- strings.TrimSpace(line)
	}()
	select {
	case line := <-answer:
		return line == "yes"
	case <-ctx.Done():
		return false
	}
}
