//go:build matrix && torture

package cloud

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

const serviceTrials = 6

// serviceRates kills first applies of a Job that configures its own PostgreSQL or Vault, and as many of the bare runtime.
func serviceRates(t *testing.T) {
	servers := startServices(t)
	for _, row := range []struct {
		root     string
		toFinish int
	}{{"postgresql", serviceTrials * 5 / 6}, {"policies", serviceTrials * 5 / 6}, {"mounts", 0}} {
		t.Run(row.root, func(t *testing.T) {
			var ofRunner, ofBare scoreboard
			series := map[string]serviceSeries{}
			for _, runtime := range runtimes {
				series[runtime] = measureService(t, servers, runtime, row.root)
			}
			for i := range serviceTrials {
				t.Run(fmt.Sprintf("%02d", i), func(t *testing.T) {
					r := series[runtimes[i%2]]
					end, o := r.killJob(t, rand.New(rand.NewPCG(95, uint64(i))))
					ofRunner.add(row.root, syscall.SIGKILL, end, o)
					ofBare.add(row.root+", bare", syscall.SIGKILL, r.killBare(t, rand.New(rand.NewPCG(95, uint64(i)))), harness.Outcome{})
				})
			}
			ofRunner.log(t)
			ofBare.log(t)
			finished, trials := ofRunner.total(syscall.SIGKILL)
			bare, _ := ofBare.total(syscall.SIGKILL)
			if want := max(row.toFinish, bare); trials == serviceTrials && finished < want {
				t.Errorf("%d of %d finished with no person, want at least %d", finished, trials, want)
			}
		})
	}
}

// serviceSeries has the trials of one root with one runtime.
type serviceSeries struct {
	servers        services
	runtime, root  string
	took, tookBare time.Duration
	want           map[string]int
}

// serviceJob is the example's Job with the flags for one's own service.
type serviceJob struct {
	*jobSite
	service *serviceSite
}

func (r serviceSeries) newJob(t *testing.T) serviceJob {
	s := newJobSite(t, r.runtime, r.root, 1)
	s.flags = []string{"--adopt-by-name", "--on-unknown=continue", "--pass-env=TF_DISABLE_PLUGIN_TLS", "--outputs-file", s.Files + "/outputs.json"}
	return serviceJob{s, r.servers.use(t, s.site)}
}

func measureService(t *testing.T, servers services, runtime, root string) serviceSeries {
	r := serviceSeries{servers: servers, runtime: runtime, root: root}
	s := r.newJob(t)
	r.took = timeChanges(t, s.startPod(t))
	r.want = s.count(t)
	r.tookBare = timeChanges(t, r.newJob(t).startBare(t))
	t.Logf("%s takes %s, and bare %s, and leaves %v", runtime, r.took, r.tookBare, r.want)
	return r
}

func (r serviceSeries) killJob(t *testing.T, random *rand.Rand) (ending, harness.Outcome) {
	s := r.newJob(t)
	for !s.kill(t, time.Duration(random.Float64()*float64(r.took))) {
		s = r.newJob(t)
	}
	o := s.startPod(t).Finish(t)
	warnings := strings.Join(warningsOf(o), "\n")
	t.Logf("exit %d; %s\n%s", o.Code, recovered(o), warnings)
	if o.Code == result.ExitPerson {
		if changeBegins.MatchString(o.Stdout) {
			t.Errorf("it has changed something before its question\n%s", o)
		}
		t.Logf("it asks: %v", o.Result.Error.Resources)
		return stoppedToAsk, o
	}
	end := finishedAlone
	got := s.count(t)
	for _, resource := range slices.Sorted(maps.Keys(got)) {
		isMissing := got[resource] < r.want[resource] && o.Code == result.ExitDone
		isDuplicate := got[resource] > r.want[resource]
		if isMissing || (isDuplicate && !strings.Contains(warnings, resource)) {
			t.Errorf("%d objects of %s, want %d\n%s", got[resource], resource, r.want[resource], o)
			return wrongUnsaid, o
		}
		if isDuplicate {
			end = wrongButSaid
		}
	}
	if o.Code != result.ExitDone {
		t.Logf("it fails: %s", o.Result.Error.Tail)
		return endedInError, o
	}
	s.wantLogins(t)
	harness.WantChanges(t, s.startPod(t).Finish(t), result.Changes{})
	if t.Failed() {
		return wrongUnsaid, o
	}
	return end, o
}

// killBare judges only by the exit code and the number of objects, which favours the bare runtime.
func (r serviceSeries) killBare(t *testing.T, random *rand.Rand) ending {
	s := r.newJob(t)
	l := s.startBare(t)
	awaitOutput(t, l, changeBegins.MatchString)
	time.Sleep(time.Duration(random.Float64() * float64(r.tookBare)))
	l.KillPod(t)
	if changesHaveEnded(l.Stdout.String()) {
		return r.killBare(t, random)
	}
	s.kube.Release(t, s.kube.Holder(t))
	switch o := s.startBare(t).Finish(t); {
	case o.Code != 0:
		return endedInError
	case !maps.Equal(s.count(t), r.want):
		return wrongUnsaid
	}
	return finishedAlone
}

// startBare starts what a Job without the runner does.
func (s serviceJob) startBare(t *testing.T) *harness.Live {
	s.Write(t, "backend.tf", "terraform {\n  backend \"kubernetes\" {}\n}\n")
	const script = `"$0" init "$@" && exec "$0" apply -auto-approve -no-color`
	cmd := exec.Command("sh", append([]string{"-c", script, s.Runtime.Path, "-plugin-dir", s.Mirror}, s.kube.Flags()...)...)
	cmd.Dir, cmd.Env = s.Config, slices.Concat(s.Env, []string{"HOME=" + s.Dir, "CHECKPOINT_DISABLE=1"})
	return s.StartCommand(t, cmd)
}

// count returns the number of the site's objects, by the start of their resources' addresses.
func (s serviceJob) count(t *testing.T) map[string]int {
	service, name := s.service, s.service.name
	rows := func(from string) int {
		return len(strings.Fields(service.query(t, "SELECT 1 FROM "+from+" LIKE '"+name+"%'")))
	}
	keys := func(path, prefix string) int {
		listed, _ := service.askVault(t, adminSecret, "LIST", path, "")
		return len(slices.DeleteFunc(listed.Keys, func(key string) bool { return !strings.HasPrefix(key, prefix) }))
	}
	return map[string]int{
		"postgresql_role.":                    rows("pg_roles WHERE rolname"),
		"postgresql_database.":                rows("pg_database WHERE datname"),
		"postgresql_grant.":                   rows("pg_database WHERE datacl::text LIKE '%_readers=c/%' AND datname"),
		"vault_policy.":                       keys("sys/policies/acl", name),
		"vault_kv_secret_v2.":                 keys("secret/metadata/"+name, ""),
		"vault_kv_secret.":                    keys(name+"-kv", ""),
		"vault_pki_secret_backend_root_cert.": keys(name+"-pki/issuers", ""),
		"vault_pki_secret_backend_role.":      keys(name+"-pki/roles", ""),
		"vault_identity_entity.":              keys("identity/entity/name", name),
		"vault_identity_group.":               keys("identity/group/name", name),
		"vault_approle_auth_backend_role.":    keys("auth/"+name+"/role", ""),
		"vault_token.":                        len(service.accessors(t, name)),
	}
}

// wantLogins tries the passwords in the outputs, because no plan shows a wrong one.
func (s serviceJob) wantLogins(t *testing.T) {
	var outputs struct {
		Passwords struct{ Value map[string]string }
	}
	text, err := os.ReadFile(s.Files + "/outputs.json")
	must(t, err)
	must(t, json.Unmarshal(text, &outputs))
	for role, password := range outputs.Passwords.Value {
		if !s.service.logsIn(t, s.service.name+"_"+role, password) {
			t.Errorf("the role %s does not log in", role)
		}
	}
}
