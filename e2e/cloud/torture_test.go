//go:build matrix && torture

package cloud

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/result"
)

// score counts the trials that have converged with no person.
type score struct {
	mu                sync.Mutex
	trials, converged int
	resident          int // the runner's peak in KiB
}

// want fails the test, once its trials have ended, unless this share of them has converged.
func (s *score) want(t *testing.T, share float64) {
	t.Cleanup(func() {
		t.Logf("%d of %d converged with no person; the runner had at most %d MiB resident", s.converged, s.trials, s.resident>>10)
		if float64(s.converged) < share*float64(s.trials) {
			t.Errorf("want at least %.0f %%", 100*share)
		}
	})
}

// next runs the apply after a kill. It must converge, or else name each stray object.
func (s *site) next(t *testing.T, tally *score, declared int, flags ...string) {
	l, resident := s.Start(t, "apply", s.nextJob(t, flags...)...), 0
	for {
		kib, err := harness.Memory(l.Cmd.Process.Pid, "VmHWM")
		if err != nil { // it has ended
			break
		}
		resident = kib
		time.Sleep(100 * time.Millisecond)
	}
	o := l.Finish(t)
	strays := s.strays(t)
	converged := o.Code == 0 && len(strays) == 0 && len(s.stored(t)) == declared
	tally.mu.Lock()
	defer tally.mu.Unlock()
	tally.resident = max(tally.resident, resident)
	if tally.trials++; converged {
		tally.converged++
		t.Logf("converged: %s", recovered(o))
		return
	}
	t.Logf("exit %d, strays %v: %s\n%s", o.Code, strays, recovered(o), o.LastLine())
	if len(strays) == 0 {
		t.Errorf("no stray object, but no convergence\n%s", o)
	}
	named := slices.Concat(fates(o, result.FateUnknown), fates(o, result.FatePending))
	for _, stray := range strays {
		if !slices.ContainsFunc(named, func(at string) bool { return strings.HasPrefix(stray, address.Type(at)+" ") }) {
			t.Errorf("%s is in no state, and is not named\n%s", stray, o)
		}
	}
}

func recovered(o harness.Outcome) string {
	if o.Result.Recovery == nil {
		return "nothing to recover"
	}
	return o.Result.Recovery.Summary()
}

// creates has the request that makes the object, for each type of the stack that has one.
var creates = map[string]string{
	"aws_ssm_parameter": "PutParameter", "aws_vpc": "CreateVpc", "aws_subnet": "CreateSubnet", "aws_internet_gateway": "CreateInternetGateway",
	"aws_route_table": "CreateRouteTable", "aws_security_group": "CreateSecurityGroup", "aws_route": "CreateRoute",
	"aws_route_table_association": "AssociateRouteTable", "aws_security_group_rule": "AuthorizeSecurityGroupIngress", "aws_iam_role": "CreateRole",
	"aws_iam_instance_profile": "CreateInstanceProfile", "aws_instance": "RunInstances", "aws_lb": "CreateLoadBalancer",
}

// TestTortureTypes kills inside the create of each type, before the cloud's answer. So there is no receipt.
func TestTortureTypes(t *testing.T) {
	for _, runtime := range runtimes {
		t.Run(runtime, func(t *testing.T) {
			t.Parallel()
			tally := &score{}
			tally.want(t, 0.5)
			for _, kind := range slices.Sorted(maps.Keys(creates)) {
				t.Run(kind, func(t *testing.T) {
					s, declared, flags := newSite(t, runtime, stack), stackObjects, []string{"--var", "balancer=false"}
					if kind == "aws_lb" {
						declared, flags = declared+1, nil
					}
					s.stranger(t)
					s.killUnanswered(t, kind, creates[kind], true, flags...)
					s.next(t, tally, declared, flags...)
				})
			}
		})
	}
}

// TestTortureApproved ends one approved apply again and again, each time when the cloud has accepted the create of
// another type, and then does the same to an approved destroy.
func TestTortureApproved(t *testing.T) {
	for runtime, signal := range map[string]syscall.Signal{"terraform": syscall.SIGTERM, "tofu": syscall.SIGKILL} {
		t.Run(signal.String()+"/"+runtime, func(t *testing.T) {
			s := newSite(t, runtime, stack)
			s.signal = signal
			s.stranger(t)
			approved := s.approve(t)
			for _, kind := range []string{"aws_vpc", "aws_security_group", "aws_instance"} {
				read := map[string]string{"aws_vpc": "DescribeVpcs", "aws_security_group": "DescribeSecurityGroups", "aws_instance": "DescribeInstances"}
				release := s.holdAfter(creates[kind], read[kind])
				s.killDuring(t, []string{kind}, approved...)
				release()
			}
			s.wantConverged(t, s.Must(t, 0, "apply", s.nextJob(t, approved...)...), stackObjects+1)

			approved = s.approve(t, "--destroy")[1:]
			for _, action := range []string{"TerminateInstances", "DeleteSubnet"} {
				release := s.cloud.Hold(action, action == "TerminateInstances")
				l := s.Start(t, "destroy", s.nextJob(t, approved...)...)
				l.AwaitLong(t, action+" is held", func() bool { return s.cloud.Held() > 0 })
				l.KillPod(t)
				release()
			}
			s.wantConverged(t, s.Must(t, 0, "destroy", s.nextJob(t, approved...)...), 0)
		})
	}
}
