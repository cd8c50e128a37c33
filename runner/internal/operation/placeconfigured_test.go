package operation

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

const unchecked = "could not check that the login is for the right place"

// newCloudStack returns a stack with one object of aws or azurerm in the place "home". The log of aws names the account,
// and a region that is that of STS if the root has sts_region. The log of azurerm names nothing, as in version 5.
func newCloudStack(t *testing.T, provider, root string, environ ...string) *placedStack {
	s := &placedStack{stack: newStack(t, "helm")}
	s.environ = environ
	s.State = fmt.Appendf(nil, `{"version": 4, "serial": 1, "lineage": "l", "resources": [
		{"mode": "managed", "type": "%s_thing", "name": "a", "instances": [{"attributes": {"id": "/places/home/things/a"}}]}]}`, provider)
	s.Amend = func(out *step.Outcome) {
		if provider == "aws" {
			fmt.Fprint(&s.last.Recorder.Places, "2027-01-01T00:00:00Z [DEBUG] provider.terraform-provider-aws: HTTP Response Received: tf_rpc=ConfigureProvider "+
				"aws.region=logged http.response.body=<GetCallerIdentityResult><Arn>arn:aws:sts::1:user/a</Arn> timestamp=now\n")
		}
		s.work(out)
	}
	const locked = "provider \"registry.opentofu.org/hashicorp/%s\" {\n  version = \"1.0.0\"\n}\n"
	must(t, os.WriteFile(s.dir.LockFile(), fmt.Appendf(nil, locked+locked, provider, "external"), 0o600))
	s.writeInRoot("cloud.tf", root+fmt.Sprintf("\nresource \"%s_thing\" \"a\" {}", provider))
	s.programPrints(string(s.State))
	return s
}

func TestConfiguredPlaceStandsInForASilentLog(t *testing.T) {
	const ownSTS = `provider "aws" { sts_region = "logged" }`
	for name, row := range map[string]struct {
		provider, root, variable string
		stops                    bool // if the variable changes
		isUnchecked              bool
	}{
		"the subscription of the environment": {provider: "azurerm", variable: "ARM_SUBSCRIPTION_ID", stops: true},
		"a subscription from a variable": {
			provider: "azurerm", root: `variable "s" {}` + "\n" + `provider "azurerm" { subscription_id = var.s }`, variable: "TF_VAR_s", stops: true,
		},
		"a region behind that of STS": {provider: "aws", root: ownSTS, variable: "AWS_REGION", stops: true},
		"the default region":          {provider: "aws", root: ownSTS, variable: "AWS_DEFAULT_REGION", stops: true},

		"the block overrides the environment": {provider: "azurerm", root: `provider "azurerm" { subscription_id = "home" }`, variable: "ARM_SUBSCRIPTION_ID"},
		"the log has the provider's region":   {provider: "aws", root: `# sts_region = "logged"`, variable: "AWS_REGION"},

		"the subscription of Azure's CLI": {provider: "azurerm", variable: "OTHER", isUnchecked: true},
		"a subscription from a data source": {
			provider: "azurerm", root: `provider "azurerm" { subscription_id = data.external.a.id }`, variable: "ARM_SUBSCRIPTION_ID", isUnchecked: true,
		},
		"the region of a profile": {provider: "aws", root: ownSTS, variable: "AWS_PROFILE", isUnchecked: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCloudStack(t, row.provider, row.root, row.variable+"=HOME")
			for range 2 {
				log := s.apply(0).log
				s.wantSteps("apply")
				if got := strings.Count(log, unchecked); got > 1 || (got == 1) != row.isUnchecked {
					t.Errorf("the run says %d times that it %s:\n%s", got, unchecked, log)
				}
			}
			s.environ = []string{row.variable + "=other"}
			if !row.stops {
				s.applyCalmly()
				s.wantSteps("apply")
				return
			}
			for _, op := range []naming.Op{naming.Apply, naming.Destroy, naming.Refresh} {
				s.wantWrongPlace(op, "nothing was changed", "is other, but was home")
				s.wantSteps("plan")
			}
		})
	}
}

func TestNewRegionOfSTSIsNoMove(t *testing.T) {
	s := newCloudStack(t, "aws", `provider "aws" { sts_region = "logged" }`, "AWS_REGION=home")
	s.apply(0)
	s.editRecord(func(r *approval.Ledger) {
		r.Whereabouts.Places = placement.Places{placement.Account: {"1"}, placement.Region: {"home"}}
	})
	s.applyCalmly()
	s.wantSteps("apply")
}

// azurerm 4 has logged its subscription, which version 5 does not.
func TestPlaceThatOnlyAnotherSourceHasRecordedIsUnchecked(t *testing.T) {
	s := newCloudStack(t, "azurerm", "", "ARM_SUBSCRIPTION_ID=home")
	s.editRecord(func(r *approval.Ledger) { r.Whereabouts.Places = placement.Places{placement.Subscription: {"home"}} })
	for _, want := range []int{1, 0} {
		if log := s.apply(0).log; strings.Count(log, unchecked) != want {
			t.Errorf("want %d messages:\n%s", want, log)
		}
	}
}

func TestUncheckedPlaceIsSaidOnceInARunWithSeveralCommands(t *testing.T) {
	s := newCloudStack(t, "azurerm", "")
	s.editRecord(func(r *approval.Ledger) { r.Whereabouts.Places = placement.Places{placement.Subscription: {"home"}} })
	if log := s.run(naming.Destroy, 0).log; strings.Count(log, unchecked) != 1 || !strings.Contains(log, "for the azurerm subscription") {
		t.Errorf("want one message that names the subscription:\n%s", log)
	}
	s.wantSteps("plan destroy")
}
