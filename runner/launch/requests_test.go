//go:build integration

package launch

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

// All requests between "apply is due" and "the Job exists".
func TestRequestsToCreateAJob(t *testing.T) {
	tests := map[string]struct {
		kind naming.Kind
		op   naming.Op
		want []string
	}{
		"machine applies": {naming.Machine, naming.Apply, []string{
			"GET jobs", "GET leases lock", "GET secrets", "GET secrets tfstate", // what exists
			"GET secrets",                    // the lineage of the backups
			"POST whoami", "GET limitranges", // once a minute
			"GET leases cluster", "POST leases", "GET leases cluster", // whose turn it is
			"GET jobs",              // nothing has changed
			"GET secrets state",     // the state has a backup
			"POST secrets",          // the root
			"PATCH secrets tfstate", // the state matches no inputs until the Job is booked
			"POST jobs", "PATCH secrets m", "PATCH jobs m",
			"GET secrets history", "PUT secrets history",
		}},
		"machine looks for drift": {naming.Machine, naming.Drift, []string{
			"GET jobs", "GET leases lock", "GET secrets", "GET secrets tfstate", "GET secrets", "POST whoami", "GET limitranges",
			"GET leases cluster", "POST leases", "GET leases cluster",
			"GET jobs", "POST secrets", "POST jobs", "PATCH secrets m", "PATCH jobs m",
		}},
		"cluster applies": {naming.Cluster, naming.Apply, []string{
			"GET jobs", "GET leases lock", "GET secrets", "GET secrets tfstate", "GET secrets", "POST whoami", "GET limitranges",
			"POST leases", "POST leases", "GET leases",
			"GET jobs", "GET secrets state", "POST secrets", "PATCH secrets tfstate", "POST jobs", "PATCH secrets c", "PATCH jobs c",
			"GET secrets history", "PUT secrets history",
		}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			f := setUp(t)
			f.object.id.Kind, f.kubelet.Object.Kind = tt.kind, tt.kind
			f.finish(f.start(), jobtest.Succeeded)
			f.object.desired = Desired{Op: tt.op, InputsHash: "h2:2"}
			m, client := newMortal(t, 1<<20, false)
			f.launcher = &Launcher{Clients: NewClients(client, f.object.id.Namespace)}
			f.start()
			if diff := cmp.Diff(tt.want, brieflyAll(m.Calls())); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

// Without a state, three more lists show whether it is lost or misplaced.
func TestRequestsOfTheFirstApply(t *testing.T) {
	f := setUp(t)
	m, client := newMortal(t, 1<<20, false)
	f.launcher = &Launcher{Clients: NewClients(client, f.object.id.Namespace)}
	f.start()
	want := []string{
		"GET jobs", "GET leases lock", "GET secrets", "GET secrets tfstate",
		"GET secrets", "GET secrets", // backups and rescue sets
		"GET secrets", // a state under another suffix
		"POST whoami", "GET limitranges",
		"GET leases cluster", "POST leases", "GET leases cluster", "GET jobs", "POST secrets", "POST jobs", "PATCH secrets m", "PATCH jobs m",
	}
	if diff := cmp.Diff(want, brieflyAll(m.Calls())); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// The requests of a pass when nothing is due.
func TestRequestsOfAnIdlePass(t *testing.T) {
	f := setUp(t)
	f.finish(f.start(), jobtest.Succeeded)
	m, client := newMortal(t, 1<<20, false)
	f.launcher = &Launcher{Clients: NewClients(client, f.object.id.Namespace)}
	f.expect(Idle, ReasonDone)
	want := []string{"GET jobs", "GET leases lock", "GET secrets", "GET secrets tfstate", "GET secrets"} // the last only for an empty state
	if diff := cmp.Diff(want, brieflyAll(m.Calls())); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

var call = regexp.MustCompile(`^(\S+) \S*/namespaces/[^/]+/(\w+)(?:/(?:captf-)?(\w+))?`)

func brieflyAll(calls []string) []string {
	var all []string
	for _, c := range calls {
		m := call.FindStringSubmatch(c)
		if strings.HasSuffix(c, "/selfsubjectreviews") {
			all = append(all, "POST whoami")
			continue
		}
		text := m[1] + " " + m[2]
		if m[3] != "" {
			text += " " + m[3]
		}
		all = append(all, text)
	}
	return all
}
