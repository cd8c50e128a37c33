//go:build matrix && torture

package cloud

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/runner/result"
)

var (
	creating = regexp.MustCompile(`(?m)^(\S+): Creating\.\.\.`)
	// makes matches the calls that make a second object if they are repeated, or fail.
	makes = regexp.MustCompile(`^(Create|Run|Allocate|RegisterTask|POST )`)
)

// onEveryType runs a test with each signal and each runtime.
func onEveryType(t *testing.T, test func(*testing.T, *site)) {
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		for _, runtime := range runtimes {
			t.Run(signal.String()+"/"+runtime, func(t *testing.T) {
				s := newSite(t, runtime, everyType)
				s.signal = signal
				s.addGate(t)
				test(t, s)
			})
		}
	}
}

func TestTortureEveryTypeAfterTheAnswers(t *testing.T) {
	onEveryType(t, func(t *testing.T, s *site) {
		creates, first := s.killBehindGate(t, everyType, true)
		recovery := s.Run(t, "recover", s.nextJob(t, "--parallelism", "30", "--rescue-dir", t.TempDir())...)
		if recovery.Result.Document != "" {
			recovery.Read(t, recovery.Result.Document)
		}
		person := slices.Concat(fates(recovery, result.FateUnknown), fates(recovery, result.FatePending))
		t.Logf("%d of %d converged with no person; not %v\n%s\n%+v", len(creates)-len(person), len(creates), person, recovery.Steps(), recovery.Result.Error)
		if 100*len(person) > 7*len(creates) {
			t.Fatalf("want at least 93 %%\n%s", recovery)
		}
		if len(person) > 0 {
			s.dismiss(t, person...)
		}

		var mu sync.Mutex
		var again []string
		defer s.cloud.Intercept(func(c mototest.Call) mototest.Fate {
			mu.Lock()
			defer mu.Unlock()
			if first[c.Action] && makes.MatchString(c.Action) {
				again = append(again, c.Action)
			}
			return mototest.Fate{}
		})()
		var targets, replaced []string
		for _, at := range without(creates, person) {
			if address.Type(at) != "aws_db_instance" { // moto cannot read one back after an update
				targets = append(targets, "--target", at)
			}
		}
		for _, r := range recovery.Result.Recovery.Resources {
			if r.Tainted {
				replaced = append(replaced, r.Address)
			}
		}
		o := s.Run(t, "apply", s.nextJob(t, append(targets, "--parallelism", "30")...)...)
		for _, m := range creating.FindAllStringSubmatch(o.Stdout, -1) {
			if !slices.Contains(replaced, m[1]) || !strings.Contains(o.Stdout, m[1]+": Destruction complete") {
				t.Errorf("%s was made twice", m[1])
			}
		}
		t.Logf("the apply has replaced %v, and the cloud has seen %v again", replaced, again)
		if o.Code != 0 || len(again) > len(replaced) {
			t.Errorf("want no more creates than replacements\n%s", o)
		}
	})
}

// Without the answers there is no receipt, so only what lies inside an object of the killed run is adopted.
func TestTortureEveryTypeBeforeTheAnswers(t *testing.T) {
	inside := regexp.MustCompile(`(?m)^  (vpc_id|subnets?(_ids?)?|route_table_id|network_acl_id|security_group_id|role|user|bucket|zone_id|api_id|repository|` +
		`cluster_name|log_group_name|function_name|load_balancer_arn|target_group_arn) += aws_`)
	onEveryType(t, func(t *testing.T, s *site) {
		creates, _ := s.killBehindGate(t, everyType, false)
		o := s.Must(t, result.ExitPerson, "recover", s.nextJob(t, "--parallelism", "30")...)
		adopted := slices.DeleteFunc(harness.ParseState(t, s.kube.State(t)).Addresses(), func(at string) bool { return !slices.Contains(creates, at) })
		t.Logf("%d of %d were adopted: %v\n%s", len(adopted), len(creates), adopted, o.Steps())
		for _, at := range adopted {
			_, block, _ := strings.Cut(everyType, `resource "`+strings.Replace(at, ".", `" "`, 1)+`" {`)
			if block, _, _ = strings.Cut(block, "\n}"); !inside.MatchString(block) {
				t.Errorf("%s was adopted, although it lies in no object of the killed run", at)
			}
		}
	})
}

// Moto reads three objects back with other values than they were created with. An undisturbed apply would not have
// updated those, so the approval has to cover everything else.
func TestTortureEveryTypeApproved(t *testing.T) {
	drift := regexp.MustCompile(`changed: aws_launch_template\.p: it has been made once[^.;]*, ` +
		`aws_rds_cluster\.x: update with other values \(scaling_configuration\), aws_s3_bucket\.p: it has been made once[^.;]* prevents;`)
	onEveryType(t, func(t *testing.T, s *site) {
		approved := s.approve(t)
		s.killBehindGate(t, everyType, true, approved...)
		o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, append(approved, "--parallelism", "30")...)...)
		if !drift.MatchString(o.LastLine()) {
			t.Errorf("want only moto's drift to be refused\n%s", o)
		}
	})
}
