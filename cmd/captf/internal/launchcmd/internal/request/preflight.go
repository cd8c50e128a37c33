package request

import (
	"context"
	"fmt"
	"os"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/launch"
)

// checkCLIArgs refuses a launch if TF_CLI_ARGS in the user's shell would change what the operation does. The Job does
// not get those variables, so it would do something else than the user expects.
func (o *Options) checkCLIArgs(terminal bool) error {
	await, _ := o.await(terminal) // Env.object reports this error later
	if err := passenv.RuleFor(o.op, o.scope(), o.approve != "" || await > 0).CheckCLIArgs(os.Getenv); err != nil {
		return cmdline.Usagef("%v", err)
	}
	return nil
}

// checkSecrets checks that the Secrets and the PersistentVolumeClaim that the flags name exist. Otherwise the pod would
// not start, and the Job would wait until its deadline.
func (o *Options) checkSecrets(ctx context.Context, client kubernetes.Interface, namespace string) error {
	for flag, names := range map[string][]string{"--env-from-secret": o.envFrom, "--image-pull-secret": o.pullSecrets} {
		for _, name := range names {
			if _, err := client.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{}); err != nil {
				return fmt.Errorf("%s: %w", flag, err)
			}
		}
	}
	return o.checkClaim(ctx, client, namespace)
}

// checkClaim checks that the PersistentVolumeClaim of --provider-cache exists. Otherwise the pod would not be
// scheduled, and the Job would wait until its deadline. The check passes if the user may not read claims.
func (o *Options) checkClaim(ctx context.Context, client kubernetes.Interface, namespace string) error {
	if o.providerCache == "" {
		return nil
	}
	_, err := client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, o.providerCache, metav1.GetOptions{})
	if err != nil && !apierrors.IsForbidden(err) {
		return fmt.Errorf("--provider-cache: %w", err)
	}
	return nil
}

// CheckAccount returns an error if the Job's ServiceAccount is known to be missing. The Job would get no
// pod until its deadline.
func (r *Request) CheckAccount(ctx context.Context, name string) error {
	client := r.Client
	namespace := r.Object.id.Namespace
	if _, err := client.CoreV1().ServiceAccounts(namespace).Get(ctx, name, metav1.GetOptions{}); !absent.Is(err) {
		return nil // it exists, or the user may not read ServiceAccounts
	}
	if err := (inventory.Namespace{Client: client, Name: namespace}).Exists(ctx); err != nil {
		return err
	}
	return fmt.Errorf("namespace %s has no ServiceAccount %s, which the Job runs as: `kubectl apply -n %[1]s -f deploy/rbac.yaml` creates %[3]s with its rights, "+
		"and --service-account names another", namespace, name, launch.DefaultServiceAccount)
}
