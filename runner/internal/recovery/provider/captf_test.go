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

func TestNoMachineCanBeRepeated(t *testing.T) {
	for kind, want := range map[string]bool{
		"aws_s3_bucket_policy": true, "openstack_lb_member_v2": true, "google_compute_instance_group_membership": true,
		"aws_s3_object": false, "google_secret_manager_secret_version": false, "oci_core_network_security_group_security_rule": false,
		"aws_instance": false, "oci_core_instance": false, "openstack_compute_instance_v2": false, "google_compute_instance": false, "other_thing": false,
	} {
		if got := provider.CanBeRepeated(kind); got != want {
			t.Errorf("%s: got %t", kind, got)
		}
	}
}
