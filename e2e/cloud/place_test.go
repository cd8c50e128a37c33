//go:build matrix

package cloud

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/runner/result"
)

const threeParameters = `
resource "aws_ssm_parameter" "a" {
  count = 3
  name  = "a-${count.index}"
  type  = "String"
  value = "a"
}`

// wantWrongPlace checks that a run with one other variable in its environment stops, and leaves the state as it is.
func (s *site) wantWrongPlace(t *testing.T, variable, op, text string, flags ...string) {
	t.Helper()
	defer func(env []string) { s.Env = env }(s.Env)
	s.Env = append(slices.Clone(s.Env), variable)
	state := s.kube.State(t)
	o := s.Must(t, result.ExitPerson, op, flags...)
	if e := o.Result.Error; e.Reason != result.ReasonWrongPlace || !strings.Contains(e.Tail, text) || !bytes.Equal(state, s.kube.State(t)) {
		t.Errorf("want an unchanged state, and %q\n%s", text, o)
	}
}

// The simulator takes the key for the account's ID, which is therefore masked.
const otherAccount, ofOtherAccount = "AWS_ACCESS_KEY_ID=" + mototest.OtherAccount, "the aws account is (sensitive), but was 123456789012"

func TestLoginForAnotherAccountOrRegion(t *testing.T) {
	s := newSite(t, "terraform", provider+threeParameters)
	s.Must(t, 0, "apply")
	s.wantWrongPlace(t, otherAccount, "destroy", ofOtherAccount)
	s.wantWrongPlace(t, "AWS_REGION=eu-west-1", "apply", "the aws region is eu-west-1, but was "+mototest.Region)

	s.Env = append(s.Env, "AWS_ACCESS_KEY_ID=a-new-key")
	s.cloud.JSON(t, mototest.Region, "ssm", "AmazonSSM.DeleteParameters", `{"Names": ["a-0", "a-1", "a-2"]}`)
	harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{NotFound: 3})
}

func TestRetryInAnotherAccountKeepsTheJournal(t *testing.T) {
	s := newSite(t, "tofu", provider+threeParameters)
	s.killUnanswered(t, "aws_ssm_parameter", "PutParameter", true)
	s.wantWrongPlace(t, otherAccount, "apply", ofOtherAccount, s.nextJob(t)...)
	o := s.Must(t, 0, "apply", s.nextJob(t, "--adopt-by-name")...)
	s.wantConverged(t, o, 3)
}

func TestOwnRegionOfSTSHidesNoWrongRegion(t *testing.T) {
	s := newSite(t, "tofu", strings.Replace(provider, "}", `sts_region = "us-west-2"`+"\n}", 1)+threeParameters)
	s.Must(t, 0, "apply")
	s.wantWrongPlace(t, "AWS_REGION=eu-west-1", "apply", "region is eu-west-1, but was "+mototest.Region)
}

func TestLoginForAnotherSubscription(t *testing.T) {
	t.Parallel()
	const other = "00000000-0000-0000-0000-000000000002"
	for name, row := range map[string]struct{ variable, want string }{
		"azurerm 4": {"ARM_FIVEPOINTZERO_BETA=false", "the azurerm subscription is " + other},
		// The pinned version then starts as version 5 does, without a request that names the subscription.
		"azurerm 5": {"ARM_FIVEPOINTZERO_BETA=true", "the azurerm configured subscription is " + other},
	} {
		t.Run(name, func(t *testing.T) {
			s := newState(t, "tofu", `
provider "azurerm" {
  features {}
}
resource "azurerm_route" "a" {
  name                = "a"
  resource_group_name = "shop"
  route_table_name    = "main"
  address_prefix      = "10.0.0.0/8"
  next_hop_type       = "None"
}`)
			cloud, env := startResourceManager(t)
			cloud.settle()
			for _, id := range []string{"00000000-0000-0000-0000-000000000001", other} {
				cloud.objects["/subscriptions/"+id+"/providers"] = document{"value": []byte("[]")}
			}
			s.Env = append(s.Env, slices.DeleteFunc(env, func(pair string) bool { return strings.Contains(pair, "ENHANCED_VALIDATION") })...)
			s.Env = append(s.Env, row.variable)
			s.Must(t, 0, "apply")
			s.wantWrongPlace(t, "ARM_SUBSCRIPTION_ID="+other, "apply", row.want)
			s.Must(t, 0, "destroy")
		})
	}
}

func TestDestroyInAWipedProject(t *testing.T) {
	s := newState(t, "terraform", `
resource "google_compute_firewall" "a" {
  count         = 3
  name          = "a-${count.index}"
  network       = "default"
  source_ranges = ["10.0.0.0/8"]
  allow { protocol = "icmp" }
}`)
	cloud, env := startCompute(t)
	cloud.settle()
	s.Env = append(s.Env, env...)
	s.Must(t, 0, "apply")
	cloud.mu.Lock()
	clear(cloud.objects)
	cloud.mu.Unlock()
	harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{NotFound: 3})
}
