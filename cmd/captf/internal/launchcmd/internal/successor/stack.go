package successor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/label"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/naming"
)

// Stack reads and marks the Jobs of one stack.
type Stack struct {
	Client kubernetes.Interface
	ID     naming.Object
}

// Jobs returns the stack's Jobs, in no particular order.
func (s Stack) Jobs(ctx context.Context) ([]*batchv1.Job, error) {
	selector, err := label.Selector(s.ID, label.Op)
	if err != nil {
		return nil, err
	}
	list, err := s.Client.BatchV1().Jobs(s.ID.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, fmt.Errorf("list the jobs: %w", err)
	}
	var jobs []*batchv1.Job
	for _, job := range list.Items {
		_, ours := naming.ParseJob(s.ID, job.Name)
		if ours {
			jobs = append(jobs, &job)
		}
	}
	return jobs, nil
}

// Mark sets an annotation of a Job to "true". It returns the Job as the API server has it after that write, so the
// caller sees every annotation that somebody else had set before.
func (s Stack) Mark(ctx context.Context, job *batchv1.Job, annotation string) (*batchv1.Job, error) {
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:"true"}}}`, job.UID, annotation)
	marked, err := s.Client.BatchV1().Jobs(s.ID.Namespace).Patch(ctx, job.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return nil, fmt.Errorf("annotate job %s with %s: %w", job.Name, annotation, err)
	}
	return marked, nil
}

// RunsAfter returns the runs that started after job. The history adds those whose Jobs are no longer among jobs.
func (s Stack) RunsAfter(ctx context.Context, job *batchv1.Job, jobs []*batchv1.Job) ([]history.Run, error) {
	secret, err := s.secret(ctx, history.SecretName(naming.Suffix(s.ID)))
	if err != nil {
		return nil, err
	}
	h, _ := history.Decode(secret.Data) // if the history cannot be decoded, use only the Jobs
	own := store.RunOf(job)
	h = h.With(own)
	for _, other := range jobs {
		h = h.With(store.RunOf(other))
	}
	i := slices.IndexFunc(h.Runs, func(r history.Run) bool { return r.UID == own.UID })
	return h.Runs[i+1:], nil
}

// Summary sums up the stack's runs, from its history and from the Jobs that still exist.
func (s Stack) Summary(ctx context.Context) (history.Summary, error) {
	secret, err := s.secret(ctx, history.SecretName(naming.Suffix(s.ID)))
	if err != nil {
		return history.Summary{}, err
	}
	jobs, err := s.Jobs(ctx)
	if err != nil {
		return history.Summary{}, err
	}
	var existing history.History
	for _, job := range jobs {
		existing = existing.With(store.RunOf(job))
	}
	h, _ := history.Decode(secret.Data) // if the history cannot be decoded, use only the Jobs
	h.Settle(existing.Runs)
	return history.Summarize(h.WithJobs(existing.Runs).Runs, existing.Runs), nil
}

// Approval returns the plan hash that is approved for a Job: that of --approve, or that of the plan to which the user
// has said yes. declined is true if the user was asked and gave any other answer.
func (s Stack) Approval(ctx context.Context, job *batchv1.Job) (hash string, declined bool, err error) {
	run := store.RunOf(job)
	if !run.Asks {
		return run.Approved, false, nil
	}
	plan, err := s.secretOf(ctx, job, naming.PlanSecret(job.Name))
	if err != nil {
		return "", false, err
	}
	answer := plan.Annotations[naming.AnnotationAnswer]
	if answer == plan.Annotations[naming.AnnotationPlanHash] {
		return answer, false, nil
	}
	return "", answer != "", nil
}

// handover returns the runner's record of whether the Job can be retried safely. It returns nil if the Job has none, or
// if the record cannot be decoded.
func (s Stack) handover(ctx context.Context, job *batchv1.Job) (*handover.Facts, error) {
	secret, err := s.secretOf(ctx, job, handover.SecretName(job.Name))
	if err != nil {
		return nil, err
	}
	var record handover.Facts
	if json.Unmarshal(secret.Data[handover.DataKey], &record) != nil {
		return nil, nil
	}
	return &record, nil
}

// files returns the root module and the variables of a Job, from its config Secrets. Those Secrets exist until the
// outcome of the stack's next run is recorded.
func (s Stack) files(ctx context.Context, job *batchv1.Job) (map[string][]byte, error) {
	secrets := s.Client.CoreV1().Secrets(s.ID.Namespace)
	first, err := secrets.Get(ctx, rootstore.ConfigName(job.Name), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return rootstore.Store{Secrets: secrets, Object: s.ID}.Files(ctx, rootstore.ConfigSecret{Secret: first})
}

// secretOf returns the Secret of this name if the Job owns it. If it is missing or has another owner, secretOf returns
// an empty Secret.
func (s Stack) secretOf(ctx context.Context, job *batchv1.Job, name string) (*corev1.Secret, error) {
	secret, err := s.secret(ctx, name)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(secret.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == job.UID }) {
		return &corev1.Secret{}, nil
	}
	return secret, nil
}

// secret returns the Secret of this name, or an empty Secret if there is none.
func (s Stack) secret(ctx context.Context, name string) (*corev1.Secret, error) {
	secret, err := s.Client.CoreV1().Secrets(s.ID.Namespace).Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		return &corev1.Secret{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("get secret %s: %w", name, err)
	}
	return secret, nil
}
