package provider_test

import (
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func TestNoMachineCanBeRepeated(t *testing.T) {
	for kind, want := range map[string]bool{
		"aws_s3_bucket_policy": true, "openstack_lb_member_v2": true, "google_compute_instance_group_membership": true,
		"postgresql_grant": true, "postgresql_role": false,
		"aws_s3_object": false, "google_secret_manager_secret_version": false, "oci_core_network_security_group_security_rule": false,
		"aws_instance": false, "oci_core_instance": false, "openstack_compute_instance_v2": false, "google_compute_instance": false, "other_thing": false,
	} {
		if got := provider.CanBeRepeated(kind); got != want {
			t.Errorf("%s: got %t", kind, got)
		}
	}
}

func TestOnlyACreateThatTakesOverIsHarmlessToRepeat(t *testing.T) {
	for kind, want := range map[string]bool{
		"aws_s3_bucket_lifecycle_configuration": true, "google_project_service": true, "google_pubsub_topic_iam_member": true,
		"aws_autoscaling_policy": true, "aws_s3_bucket_server_side_encryption_configuration": true,
		"google_project_service_identity": false, "google_project_iam_policy": false, "other_iam_member": false, "openstack_lb_member_v2": false, "aws_ecs_task_definition": false,
	} {
		if got := provider.IsHarmlessToRepeat(kind); got != want {
			t.Errorf("%s: got %t", kind, got)
		}
	}
}
