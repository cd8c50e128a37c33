package cli

import (
	"context"
	"errors"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/attachment"
	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/planjson"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// clearPlanJSON comes first, so that no failure leaves the file of an earlier plan.
func (o *options) clearPlanJSON() error {
	if o.planJSON == "" || o.dryRun {
		return nil
	}
	if err := planjson.Clear(o.planJSON); err != nil {
		return cmdline.Usagef("--plan-json: %w: name a file in a writable directory", err)
	}
	return nil
}

// savePlanJSON writes the file of --plan-json, if the Job's Secrets have the document that its result names
// beside the plan's hash.
func (f *follower) savePlanJSON(ctx context.Context, run launch.Run) error {
	r := run.Outcome.Result
	if r == nil || r.Plan == nil || r.Plan.JSON == "" {
		return errors.New("the result names none")
	}
	name := attachment.PlanJSON(run.Name)
	document, err := attachment.Join(func(n int) ([]byte, error) {
		secret, err := f.launcher.Clients.Secrets.Get(ctx, naming.Part(name, n), metav1.GetOptions{})
		switch {
		case absent.Is(err):
			return nil, nil
		case err != nil:
			return nil, err
		}
		return secret.Data[attachment.Key], nil
	})
	if err != nil {
		return fmt.Errorf("secret %s: %w", name, err)
	}
	if planjson.Digest(document) != r.Plan.JSON {
		return fmt.Errorf("secret %s has another plan than %s", name, r.Plan.Hash)
	}
	return planjson.Write(f.planJSON, document)
}
