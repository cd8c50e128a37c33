package launch

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// countRunning counts the running Jobs of the namespace, if [Launcher.MaxRunning] limits them.
func (p *pass) countRunning(ctx context.Context) (int, error) {
	if p.MaxRunning <= 0 {
		return 0, nil
	}
	list, err := p.Clients.Jobs.List(ctx, metav1.ListOptions{
		LabelSelector: naming.LabelManaged + "=true," + LabelOp,
		FieldSelector: "status.successful=0", // most Jobs are old successes
	})
	if err != nil {
		return 0, fmt.Errorf("count the running jobs: %w", err)
	}
	running := 0
	for i := range list.Items {
		if finished, _ := finishedAt(&list.Items[i]); !finished {
			running++
		}
	}
	return running, nil
}
