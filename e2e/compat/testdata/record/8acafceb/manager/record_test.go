package manager

import (
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
)

func (r *rendered) storedJournal() string {
	return string(r.kube.Read(r.t, naming.JournalSecret(r.kube.Suffix)).Data[journal.DataKey])
}

// TestRecordRepeated leaves the journal of a group membership whose create was killed twice.
func TestRecordRepeated(t *testing.T) {
	r := onGoogle.newMachine(t)
	r.killAt(googleMembership, beforeArrival)
	r.killAt(googleMembership, beforeArrival)
	harness.Overwrite(t, os.Getenv("FIXTURES")+"/repeated.journal", r.storedJournal())
}

// TestRecordParent leaves the journal of a secret's version whose create was killed, and then the destroy of the secret.
func TestRecordParent(t *testing.T) {
	r := onGoogle.newMachine(t)
	r.killAt(googleVersion, beforeAnswer)
	l := r.Start(t, "destroy", r.flags(job{op: "destroy"})...)
	l.AwaitLong(t, "the version is left to its secret", func() bool { return strings.Contains(r.storedJournal(), "goesWith") })
	l.KillPod(t)
	harness.Overwrite(t, os.Getenv("FIXTURES")+"/parent.journal", r.storedJournal())
}
