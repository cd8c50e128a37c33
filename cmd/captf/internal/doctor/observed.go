// Package doctor has the rules of captf doctor: from what was read of an object, they say what is
// wrong and which command helps. It makes no request.
package doctor

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/cli/next"
	"github.com/captf/captf-runner/internal/state/trust"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
)

// Observed is the input of a diagnosis. Each part was either read or has the error of the attempt.
type Observed struct {
	Object naming.Object
	// Name, Captf and Kubectl are the object and the two programs as a person types them.
	Name, Captf, Kubectl string
	Now                  time.Time

	SilentErr    error // the cluster does not answer or rejects the login: nothing else was read
	NamespaceErr error // the namespace does not exist

	Conditions    []metav1.Condition // of the Workspace of this name, if there is one
	ConditionsErr error

	// Twin and Forgotten are the warnings about the old name of a renamed stack. Most stacks have neither.
	Twin, Forgotten string
	ForgottenAt     time.Time

	State      State
	StateErr   error
	Lock       lock.Finding
	LockWhy    string // explains its verdict
	LockErr    error
	Leases     []Lease
	NoLease    string // what it means if there is none
	LeasesErr  error
	Runs       []launch.Run // oldest first
	RunsErr    error
	History    history.History   // it also has the runs of standalone Jobs
	Summary    history.Summary   // the same as for captf status
	Stopping   map[string]bool   // by the name of a Job: its pod has been told to stop
	Gone       map[string]string // by the name of a plain run's pod, or of a Job, whose pod is known to be gone: the ID of the run
	Stopped    *next.Facts       // nil if there is no incident
	Unread     []error           // says which of those facts could not be read
	Approvals  *approval.Ledger  // nil if it was not read
	Copies     []backup.Set      // newest first
	CopiesErr  error
	Journal    journal.Journal
	JournalErr error
}

// State is what was read of the state.
type State struct {
	trust.State
	Next string // what to do about Err
	Cure bool   // Next repairs the state
}

// Lease is a lease that may keep a Job of the object from starting.
type Lease struct {
	Kind, Owner, Job string
	Status           lease.Status
	Why              string
}
