package next

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// Reader reads the [Facts] of one stack. It fetches each Job and Secret by a list with a field selector, because a user
// of captf status may have the RBAC verb list, but not get. Only reading the journal needs the verb get.
type Reader struct {
	Client            kubernetes.Interface
	Namespace, Suffix string
	FlagsOf           relaunch.FlagsOf
}

// ErrJournal is among the errors of [Reader.Read] if the journal is missing from the facts.
var ErrJournal = errors.New("the journal could not be read")

// Read returns all facts that can be read, and an error for each that cannot.
func (r Reader) Read(ctx context.Context, in history.Incident) (f Facts, unread []error) {
	f = Facts{Incident: in, Jobs: map[string]Job{}}
	for _, run := range slices.Compact([]*history.Run{in.CutOff, in.Run, in.Retry, in.Plan, in.Exec}) {
		if run == nil {
			continue
		}
		if err := r.readJob(ctx, run, f.Jobs); err != nil {
			unread = append(unread, fmt.Errorf("job %s could not be read: %w", run.Job, err))
		}
	}
	if f.Managed() || !(changesResources(in.Run.Op) || in.Run.Op == naming.Recover) {
		return f, unread
	}
	var err error
	f.Approvals, err = r.Approvals(ctx)
	if err != nil {
		unread = append(unread, err)
	}
	j, err := store.Store{Secrets: r.Client.CoreV1().Secrets(r.Namespace)}.Journal(r.Suffix).Read(ctx)
	if err != nil {
		return f, append(unread, fmt.Errorf("%w: %w", ErrJournal, err))
	}
	f.Journal = &j
	return f, unread
}

func named(name string) metav1.ListOptions {
	return metav1.ListOptions{FieldSelector: "metadata.name=" + name}
}

// readJob adds the Job of a run to jobs, if it still exists.
func (r Reader) readJob(ctx context.Context, run *history.Run, jobs map[string]Job) (err error) {
	if run.Plain != nil {
		jobs[run.UID], err = r.readPlain(ctx, run)
		return err
	}
	list, err := r.Client.BatchV1().Jobs(r.Namespace).List(ctx, named(run.Job))
	if err != nil || len(list.Items) == 0 || store.RunOf(&list.Items[0]).UID != run.UID {
		return err
	}
	stored := &list.Items[0]
	job := Job{
		Command:   relaunch.Decode(stored.Annotations[jobmark.Command], r.FlagsOf),
		Scope:     launch.ScopeOf(stored),
		Managed:   len(stored.OwnerReferences) > 0,
		Cancelled: stored.Annotations[jobmark.Cancelled] != "",
	}
	if !job.Managed && changesResources(run.Op) {
		err = r.readSecrets(ctx, stored, run, &job)
	}
	jobs[run.UID] = job
	return err
}

func (r Reader) readSecrets(ctx context.Context, stored *batchv1.Job, run *history.Run, job *Job) error {
	secret, err := r.secret(ctx, handover.SecretName(stored.Name))
	if err != nil {
		return err
	}
	// After the restore of a cluster, the Secret has no owner, or still has the UID of the original Job.
	_, isCopy := store.OriginalOf(stored)
	isOfRun := ownedBy(secret, types.UID(run.UID)) || (isCopy && len(secret.OwnerReferences) == 0)
	var record handover.Facts
	if isOfRun && json.Unmarshal(secret.Data[handover.DataKey], &record) == nil {
		job.Handover = &record
	}
	if !run.Asks || run.Approved != "" {
		return nil
	}
	plan, err := r.secretOf(ctx, stored, naming.PlanSecret(stored.Name))
	if answer := plan.Annotations[naming.AnnotationAnswer]; answer == plan.Annotations[naming.AnnotationPlanHash] {
		job.Yes = answer
	}
	return err
}

// Approvals reads only the stack's record of approvals.
func (r Reader) Approvals(ctx context.Context) (*approval.Ledger, error) {
	const unread = "the approvals could not be read: "
	secret, err := r.secret(ctx, approval.SecretName(r.Suffix))
	if err != nil {
		return nil, fmt.Errorf(unread+"%w", err)
	}
	record, err := approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
	if err != nil {
		return nil, fmt.Errorf(unread+"secret %s: %w", secret.Name, err)
	}
	return &record, nil
}

// secretOf returns the Secret of this name if the Job owns it. If it is missing or has another owner, secretOf returns
// an empty Secret.
func (r Reader) secretOf(ctx context.Context, job *batchv1.Job, name string) (corev1.Secret, error) {
	secret, err := r.secret(ctx, name)
	if !ownedBy(secret, job.UID) {
		return corev1.Secret{}, err
	}
	return secret, nil
}

func ownedBy(secret corev1.Secret, job types.UID) bool {
	return slices.ContainsFunc(secret.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == job })
}

// secret returns the Secret of this name, or an empty Secret if there is none.
func (r Reader) secret(ctx context.Context, name string) (corev1.Secret, error) {
	list, err := r.Client.CoreV1().Secrets(r.Namespace).List(ctx, named(name))
	if err != nil {
		return corev1.Secret{}, fmt.Errorf("secret %s: %w", name, err)
	}
	if len(list.Items) == 0 {
		return corev1.Secret{}, nil
	}
	return list.Items[0], nil
}
