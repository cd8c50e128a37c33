//go:build integration

package launch

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

func TestDeletionDestroysWithTheRootOfAnApplyThatHasBegun(t *testing.T) {
	lost := jobtest.End{NoPod: true, Condition: batchv1.JobReasonBackoffLimitExceeded}
	for name, test := range map[string]struct {
		end        jobtest.End
		list, want string
	}{
		"failed":                  {jobtest.Unfinished, "", "new"},
		"failed, an older runner": {jobtest.Failed, `{}`, "new"},
		"failed in its plan":      {jobtest.Failed, `{"root":{}}`, "a"},
		"lost":                    {lost, `{"root":{}}`, "new"},
		"lost in its plan":        {lost, "", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			m := applied(t)
			m.inputs("new")
			job := m.starts(naming.Apply)
			if test.list != "" {
				m.configMap(changesName(job.Name), changeListKey, test.list)
			}
			m.end(job, test.end)
			m.inputs("never-applied")
			m.spec.Schedule.Deleting = true
			m.ahead = time.Hour
			if image := m.starts(naming.Destroy).Spec.Template.Spec.Containers[0].Image; image != test.want {
				t.Errorf("the destroy has image %q, want %q", image, test.want)
			}
		})
	}
}

func TestDeletionWaitsForTheEphemeralValueOfAnUnfinishedApply(t *testing.T) {
	m := applied(t)
	token := map[string]json.RawMessage{"token": []byte(`"once"`)}
	m.spec.Variables = token
	m.run(naming.Apply, jobtest.Unfinished)
	m.spec.Variables = nil
	m.spec.Schedule.Deleting = true
	m.comesTo(ReasonNoVariables)
	m.spec.Variables = token
	m.starts(naming.Destroy)
}

func TestDeletionDoesNotDestroyWithTheHeadOfABranch(t *testing.T) {
	m := applied(t)
	m.spec.Template.Root = "git::https://git.example/infra.git?ref=main"
	m.run(naming.Apply, jobtest.Unfinished) // its result has no commit
	m.spec.Schedule.Deleting = true
	m.comesTo(ReasonRootUnknown)
	m.shows(ConditionReady, "False RootUnknown: the commit of the unfinished apply is not known")
}

// The older root may lack a prevent_destroy that the lost one had.
func TestDeletionWaitsIfTheRootOfAnApplyIsLostWithItsJob(t *testing.T) {
	m := applied(t)
	m.inputs("new")
	job := m.starts(naming.Apply)
	m.must(m.launcher.Clients.deleteJobs(t.Context(), m.jobs()))
	m.inputs("newer")
	m.spec.Schedule.Deleting = true
	m.ahead = time.Hour
	m.comesTo(ReasonRootUnknown)
	record := "captf-applied-" + naming.Suffix(m.object.id)
	m.shows(ConditionReady, "False RootUnknown: the root of job "+job.Name+" is not recorded, and may protect more than the older one: delete secret "+record)

	m.must(m.launcher.Clients.Secrets.Delete(t.Context(), record, metav1.DeleteOptions{}))
	image := m.starts(naming.Destroy).Spec.Template.Spec.Containers[0].Image
	if image != "newer" {
		t.Errorf("the destroy has image %q, want the current one", image)
	}
}

func TestForegroundDeletionDuringAnApply(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*managed)
		image  string // of the destroy; empty if that has to wait
	}{
		"of new inputs": {func(m *managed) { m.inputs("new") }, "new"},
		"that undoes drift": {func(m *managed) {
			m.spec.Schedule = Schedule{DriftEvery: 1, Remediate: true}
			m.run(naming.Drift, reports(`"drift":{"detected":true,"update":1}`))
		}, "a"},
		"that was asked for": {func(m *managed) { m.annotate("1") }, "a"},
		"of a branch":        {func(m *managed) { m.spec.Template.Root = "git::https://git.example/infra.git?ref=main" }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := applied(t)
			row.change(m)
			m.starts(naming.Apply)
			if m.owners() > 0 {
				t.Error("the state would be deleted, with what the apply has created")
			}
			m.collectWitness()
			m.deleteJobs()
			m.spec.Schedule.Deleting = true
			m.ahead = time.Hour
			if row.image == "" {
				m.comesTo(ReasonRootUnknown)
			} else if image := m.starts(naming.Destroy).Spec.Template.Spec.Containers[0].Image; image != row.image {
				t.Errorf("the destroy has image %q, want %q", image, row.image)
			}
		})
	}
}

func TestForegroundDeletionWaitsIfTheInputsHaveChangedSinceTheApply(t *testing.T) {
	m := applied(t)
	m.inputs("interrupted")
	m.starts(naming.Apply)
	m.collectWitness()
	m.deleteJobs()
	m.inputs("current")
	m.spec.Schedule.Deleting = true
	m.ahead = time.Hour
	m.comesTo(ReasonRootUnknown)
}

func TestApplyThatNeverStartedGivesTheStateBack(t *testing.T) {
	m := applied(t)
	m.inputs("mistyped")
	job := m.starts(naming.Apply)
	m.must(m.kubelet.Run(t.Context(), job.Name, jobtest.End{NoPod: true, Condition: batchv1.JobReasonDeadlineExceeded}))
	m.comesTo(ReasonBackingOff)
	if outcome := m.jobs()[1].Outcome; !outcome.Untouched || m.owners() != 2 {
		t.Errorf("the outcome is %+v, and there are %d owner references", outcome, m.owners())
	}
}

func TestOrphanedStateOfAFailedApplyIsKeptWithoutAWitness(t *testing.T) {
	m := applied(t)
	m.inputs("new")
	m.run(naming.Apply, jobtest.Unfinished)
	m.spec.Schedule.OnDelete = DeletionKeep // which takes the owner off the state
	m.comesTo(ReasonBackingOff)
	for _, r := range m.jobs() {
		_, err := m.launcher.Clients.Jobs.Patch(t.Context(), r.Name, types.MergePatchType, []byte(`{"metadata":{"ownerReferences":null}}`), metav1.PatchOptions{})
		m.must(err)
	}
	m.collectWitness()
	m.spec.Schedule = Schedule{Deleting: true}
	m.comesTo(ReasonKept)
	m.deleteJobs()
	m.comesTo(ReasonKept) // a stale cache still has the object
}

func TestDeletionGoesOnIfAnApplyHasFollowedTheDeletedJob(t *testing.T) {
	m := applied(t)
	m.inputs("new")
	m.starts(naming.Apply)
	m.must(m.launcher.Clients.deleteJobs(t.Context(), m.jobs()))
	m.ahead = time.Hour
	m.run(naming.Apply, jobtest.Succeeded)
	m.spec.Schedule.Deleting = true
	m.starts(naming.Destroy)
}

// secretsWithFault fails to read or to create the Secrets whose names begin with these prefixes.
type secretsWithFault struct {
	typedcorev1.SecretInterface
	unreadable, overQuota string
}

func (s secretsWithFault) Get(ctx context.Context, name string, o metav1.GetOptions) (*corev1.Secret, error) {
	if s.unreadable != "" && strings.HasPrefix(name, s.unreadable) {
		return nil, apierrors.NewServiceUnavailable("etcd is away")
	}
	return s.SecretInterface.Get(ctx, name, o)
}

func (s secretsWithFault) Create(ctx context.Context, secret *corev1.Secret, o metav1.CreateOptions) (*corev1.Secret, error) {
	if s.overQuota != "" && strings.HasPrefix(secret.Name, s.overQuota) {
		return nil, apierrors.NewForbidden(corev1.Resource("secrets"), secret.Name, errors.New("exceeded quota"))
	}
	return s.SecretInterface.Create(ctx, secret, o)
}

func TestDeletionWaitsWhileTheHistoryCannotBeRead(t *testing.T) {
	m := applied(t)
	m.spec.Schedule.Deleting = true
	secrets := m.client.CoreV1().Secrets(m.object.id.Namespace)
	m.launcher.Clients.Secrets = secretsWithFault{SecretInterface: secrets, unreadable: "captf-history-"}
	m.comesTo(ReasonRootUnknown)
	m.shows(ConditionReady, "False RootUnknown: etcd is away")
	m.launcher.Clients.Secrets = secrets
	m.starts(naming.Destroy)
}

func TestDeletionWaitsIfAQuotaHasKeptTheRootOfAnApplyFromBeingStored(t *testing.T) {
	m := applied(t)
	m.launcher.Clients.Secrets = secretsWithFault{SecretInterface: m.client.CoreV1().Secrets(m.object.id.Namespace), overQuota: "captf-unfinished-"}
	m.inputs("new")
	m.run(naming.Apply, jobtest.Unfinished)
	m.spec.Schedule.Deleting = true
	m.comesTo(ReasonRootUnknown)
}
