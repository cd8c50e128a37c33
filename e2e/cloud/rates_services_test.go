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

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

const serviceTrials = 6

// ownService has the flags that docs/job.md advises for a service that nobody else configures.
var ownService = []string{"--adopt-by-name", "--on-unknown=continue"}

// serviceRates kills first applies of a Job that configures its own PostgreSQL or Vault: with default flags, with
// [ownService], and without the runner.
func serviceRates(t *testing.T) {
	servers := startServices(t)
	for _, row := range []struct {
		root string
		// byDefault is the published rate with default flags. If it is 0, those trials check only that nothing ends wrong.
		byDefault harness.Rate
		// defaultTrials is more than serviceTrials where so few would give a floor of 0.
		defaultTrials int
		// takesFlags is false for a root with a token and a CA, which --on-unknown=continue is known to make twice.
		takesFlags bool
	}{
		{"postgresql", harness.Rate{Finished: 7, Of: 24}, 24, true},
		{"policies", harness.Rate{Finished: 14, Of: 24}, 24, true},
		{"mounts", harness.Rate{Finished: 0, Of: 6}, serviceTrials, false},
	} {
		t.Run(row.root, func(t *testing.T) {
			var byDefault, withFlags, ofBare scoreboard
			t.Cleanup(func() {
				byDefault.log(t)
				withFlags.log(t)
				ofBare.log(t)
				byDefault.want(t, row.root, syscall.SIGKILL, row.byDefault, row.defaultTrials)
				if row.takesFlags { // with them, the runner must also do no worse than the bare runtime
					bare, _ := ofBare.total(syscall.SIGKILL)
					withFlags.want(t, row.root+", with flags", syscall.SIGKILL, harness.Rate{Finished: 6, Of: 6, AtLeast: max(5, bare)}, serviceTrials)
				}
			})
			series := map[string]serviceSeries{}
			for _, runtime := range runtimes {
				series[runtime] = measureService(t, servers, runtime, row.root)
			}
			for i := range row.defaultTrials {
				r := series[runtimes[i%2]]
				moments := func() *rand.Rand { return rand.New(rand.NewPCG(95, uint64(i))) }
				t.Run(fmt.Sprintf("default-%02d", i), func(t *testing.T) {
					r.killJob(t, moments()).judge(t, func(v verdict) { byDefault.add(row.root, syscall.SIGKILL, v) })
				})
				if i >= serviceTrials {
					continue
				}
				if row.takesFlags {
					t.Run(fmt.Sprintf("flags-%02d", i), func(t *testing.T) {
						r.killJob(t, moments(), ownService...).judge(t, func(v verdict) { withFlags.add(row.root+", with flags", syscall.SIGKILL, v) })
					})
				}
				t.Run(fmt.Sprintf("bare-%02d", i), func(t *testing.T) {
					ofBare.add(row.root+", bare", syscall.SIGKILL, verdict{ending: r.killBare(t, moments())})
				})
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

// serviceJob is the example's Job with a root for PostgreSQL or Vault.
type serviceJob struct {
	*jobSite
	service *serviceSite
}

func (r serviceSeries) newJob(t *testing.T, flags ...string) serviceJob {
	s := jobRow{root: r.root, day: 1}.newSite(t, r.runtime)
	s.flags = append([]string{"--pass-env=TF_DISABLE_PLUGIN_TLS", "--outputs-file", s.Files + "/outputs.json"}, flags...)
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

// killJob kills one apply at a time, and lets the retries run side by side.
func (r serviceSeries) killJob(t *testing.T, random *rand.Rand, flags ...string) retry {
	s := r.newJob(t, flags...)
	for !s.kill(t, time.Duration(random.Float64()*float64(r.took))) {
		s = r.newJob(t, flags...)
	}
	t.Parallel()
	again := s.retry(t, serviceLookout{s.service, s.service.name})
	again.wantUndisturbed = func() {
		if diff := cmp.Diff(r.want, s.count(t)); diff != "" {
			t.Errorf("objects (-undisturbed +retried):\n%s", diff)
		}
		s.wantLogins(t)
		harness.WantChanges(t, s.startPod(t).Finish(t), result.Changes{})
	}
	return again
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
	if s.startBare(t).Finish(t).Code != 0 || !maps.Equal(s.count(t), r.want) {
		return endedWrong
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
