package cli

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/textfile"
)

const maxPatch = 1 << 20

// readPatch returns the content of --job-patch. It reads the file once, because that may be a pipe.
func (o *options) readPatch() ([]byte, error) {
	if o.patchFile != "" && o.patch == nil {
		text, err := textfile.ReadFile(o.patchFile, maxPatch)
		if err != nil {
			return nil, unread("--job-patch", err)
		}
		o.patch = append([]byte{}, text...) // an empty file is a bad patch, and nil is none
	}
	return o.patch, nil
}

// checkClaim checks that the claim of --provider-cache exists. Otherwise the pod would not be scheduled,
// and the Job would wait until its deadline. A launcher needs no right to read claims.
func (o *options) checkClaim(ctx context.Context, client kubernetes.Interface, namespace string) error {
	if o.providerCache == "" {
		return nil
	}
	_, err := client.CoreV1().PersistentVolumeClaims(namespace).Get(ctx, o.providerCache, metav1.GetOptions{})
	if err != nil && !apierrors.IsForbidden(err) {
		return fmt.Errorf("--provider-cache: %w", err)
	}
	return nil
}
