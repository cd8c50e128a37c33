//go:build integration && privileged

package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/s3test"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// eachRuntimeAsRoot is eachRuntime for a test that runs a plain Job in CI. Only this tier has root there.
func eachRuntimeAsRoot(t *testing.T, module string, test func(*site)) {
	eachRuntime(t, module, func(s *site) {
		s.isPrivileged = true
		test(s)
	})
}

// wantDiffOfDrift checks the log of a drift check, whose diff has this line.
func (s *site) wantDiffOfDrift(line string, flags ...string) {
	s.Helper()
	if log := s.plainJob(0, "drift", flags...); !strings.Contains(log, line) {
		s.Errorf("the log lacks %s:\n%s", line, log)
	}
}

func TestPlainJobShowsDiffsOfAStateInS3(t *testing.T) {
	eachRuntimeAsRoot(t, `resource "terraform_data" "a" { input = "one" }`, func(s *site) {
		buckets := s.TempDir()
		s.check(os.Mkdir(filepath.Join(buckets, "states"), 0o700))
		s.write("backend.tf", "terraform {\n"+s3test.Backend(s3test.Start(s, buckets), "prod")+"\n}")
		s.env = []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey, "AWS_EC2_METADATA_DISABLED=true"}
		person := s.newPerson()
		s.plainJob(0, "plan", "--own-backend")
		person.wantSaid("captf plan show prod", 0, `"one"`, "1 to create")
		s.plainJob(0, "apply", "--own-backend")

		const line = `"one" -> "two"`
		s.write("main.tf", `resource "terraform_data" "a" { input = "two" }`)
		s.wantDiffOfDrift(line, "--own-backend")
		person.wantSaid("captf plan show prod --drift", 0, line)
		s.podsLackJobs = true
		s.wantDiffOfDrift(line, "--own-backend")
	})
}

func TestPlainJobClaimsTheStateOfAnEarlyReader(t *testing.T) {
	eachRuntimeAsRoot(t, `resource "terraform_data" "a" {}`, func(s *site) {
		statetest.State(s.T, tools.Runtime{Path: s.runtime}, fmt.Sprintf(`data "terraform_remote_state" "prod" {
  backend = "kubernetes"
  config  = { secret_suffix = %q, namespace = %q, config_path = %q }
}`, naming.Suffix(s.object), s.object.Namespace, s.kubeconfig))
		left := s.state().Lineage
		s.plainJob(0, "apply")
		if got := s.state(); got.Resources != 1 || got.Lineage != left {
			s.Errorf("the state is %+v, want the resource in the lineage %s", got, left)
		}
	})
}

func TestDoctorAcceptsFiveObjectsAndNotTheSixth(t *testing.T) {
	eachRuntimeAsRoot(t, "", func(s *site) {
		sh := s.newShift()
		apply := func(code int) string { return sh.plainJob(code, "apply", "--on-unknown=stop") }
		sh.acceptList(5, apply, func(screen string) string { return screen })
	})
}

func TestPurgeLeavesNothingOfAPlainJob(t *testing.T) {
	eachRuntimeAsRoot(t, `resource "terraform_data" "a" {}`, func(s *site) {
		s.plainJob(0, "plan", "--keep-log")
		s.plainJob(0, "apply", "--keep-log")
		p := s.newPerson()
		p.wantSaid("captf state purge prod --yes", 1, "is not forgotten")
		lineage := s.state().Lineage
		p.wantSaid("captf state forget prod --yes && captf state purge prod --yes --lineage "+lineage, 0, "lease/captf-pod-", "secret/captf-log-", "secret/captf-state-backup-")
		if left := s.storedNames(); len(left) > 0 {
			s.Errorf("left are %v", left)
		}
	})
}
