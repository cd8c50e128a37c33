package provider_test

import (
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func TestOnlyAMachineWithACreationTimeHasTheTagsOfCAPTF(t *testing.T) {
	planned := provider.Attributes{"tags.captf.io/name": "on aws", "freeform_tags.captf_io/name": "on oci", "name": "no tag"}
	for kind, want := range map[string]string{"aws_instance": "on aws", "oci_core_instance": "on oci", "aws_vpc": "", "openstack_compute_instance_v2": ""} {
		if got := provider.CAPTFTag(kind, planned, "name"); got != want {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
	}
}
