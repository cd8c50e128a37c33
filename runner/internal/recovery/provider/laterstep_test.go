package provider_test

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func pairs(text string) provider.Attributes {
	all := provider.Attributes{}
	for pair := range strings.FieldsSeq(text) {
		path, value, _ := strings.Cut(pair, "=")
		all[path] = value
	}
	return all
}

func TestWhichUpdateMayLackALaterStep(t *testing.T) {
	const azure, google, lambda = "azurerm_linux_virtual_machine", "google_compute_instance", "aws_lambda_function"
	const aks, rotates = "azurerm_kubernetes_cluster", "default_node_pool.0.temporary_name_for_rotation=a"
	for _, tt := range []struct {
		kind, stored, update string
		ifArrived, ifPlanned bool
	}{
		{azure, "size=1", "size=2", true, true},
		{azure, "size=1", "size=2 tags.a=b", true, true},
		{azure, "os_disk.0.size=1", "os_disk.0.size=2 metadata=b", true, true},
		{azure, "size=1", "tags.a=b", false, false},
		{azure, "size=1", "metadata=b", false, false},
		{azure, "size=2", "computed=b", true, true}, // a refresh has saved the new size
		{azure, "encryption_at_host_enabled=false", "encryption_at_host_enabled=true tags.a=b", true, true},
		{azure, "additional_capabilities.0.ultra_ssd_enabled=true", "additional_capabilities.0.ultra_ssd_enabled=false metadata=b", true, true},
		{"azurerm_managed_disk", "tier=P10", "tier=P20 tags.a=b", true, true},
		{"azurerm_managed_disk", "tier=P10", "tags.a=b", false, false},
		{aks, rotates, "default_node_pool.0.vm_size=2 tags.a=b", true, false},
		{aks, rotates, "metadata=b", false, false},
		{aks, "default_node_pool.0.vm_size=1", "default_node_pool.0.vm_size=2", false, false},
		{google, "current_status=TERMINATED", "service_account.0.email=b metadata=b", true, true},
		{google, "current_status=TERMINATED", "network_interface.0.subnetwork=b metadata=b", true, true},
		{google, "current_status=TERMINATED network_interface.0.access_config.0.nat_ip=a", "network_interface.0.access_config.0.nat_ip= metadata=b", false, false},
		{"aws_instance", "instance_state=stopped", "user_data=b tags.a=b", true, false},
		{"aws_instance", "instance_state=stopped user_data_base64=a", "user_data_base64=b", true, false},
		{"aws_instance", "instance_state=stopped", "capacity_reservation_specification.0.capacity_reservation_preference=none", true, false},
		{"aws_instance", "instance_state=stopped capacity_reservation_specification.0.capacity_reservation_preference=none", "capacity_reservation_specification.0.capacity_reservation_preference=open", true, false},
		{google, "current_status=TERMINATED", "machine_type=2", true, true},
		{google, "current_status=RUNNING", "machine_type=2", false, false},
		{google, "current_status=TERMINATED", "metadata=b", false, false},
		{google, "current_status=TERMINATED desired_status=RUNNING", "machine_type=2", true, false},
		{google, "current_status=TERMINATED desired_status=TERMINATED", "machine_type=2", false, false},
		{"aws_instance", "instance_state=stopped", "instance_type=2", true, false},
		{"aws_instance", "instance_state=running", "instance_type=2", false, false},
		{lambda, "publish=true", "environment.0.variables.a=b tags.a=b", true, false},
		{lambda, "publish=true", "", true, false},
		{lambda, "publish=true", "tags.a=b tags_all.a=b", false, false},
		{lambda, "publish=false", "timeout=2", false, false},
		{"aws_autoscaling_group", "instance_refresh.0.strategy=Rolling", "launch_template.0.version=2", true, false},
		{"aws_autoscaling_group", "instance_refresh.0.strategy=Rolling", "tag.0.value=b", false, false},
		{"aws_autoscaling_group", "instance_refresh.0.triggers.0=tag", "tag.0.value=b", true, false},
		{"aws_autoscaling_group", "", "launch_template.0.version=2", false, false},
		{"azurerm_kubernetes_cluster_node_pool", "temporary_name_for_rotation=a", "vm_size=2", true, false},
		{"aws_db_instance", "blue_green_update.0.enabled=true", "engine_version=2", true, true},
		{"aws_db_instance", "blue_green_update.0.enabled=true", "tags.a=b latest_restorable_time=2", false, false},
		{"aws_db_instance", "blue_green_update.0.enabled=false", "engine_version=2", false, false},
	} {
		for isPlanned, want := range map[bool]bool{false: tt.ifArrived, true: tt.ifPlanned} {
			u := provider.Update{Stored: pairs(tt.stored), Planned: pairs(tt.stored + " " + tt.update), Configured: map[string]bool{"metadata": true}, IsPlanned: isPlanned}
			u.Read = u.Planned
			if isPlanned {
				u.Read = u.Stored
			}
			u.Status = provider.NewStatusLog().Status(tt.kind, u.Read)
			later, hasOne := provider.LaterStepOf(tt.kind, u.Planned)
			if got := hasOne && later.MayBeMissing(u); got != want {
				t.Errorf("%+v, planned again %t: got %t", tt, isPlanned, got)
			}
		}
	}
}

func TestRestOfAnUpdateDoesNotStartAnAWSMachine(t *testing.T) {
	u := provider.Update{Stored: pairs("user_data=a"), Read: pairs("user_data=b"), Planned: pairs("user_data=b monitoring=true"), IsPlanned: true}
	if later, _ := provider.LaterStepOf("aws_instance", u.Planned); !later.MayBeMissing(u) {
		t.Error("the new user_data has arrived, so nothing starts the machine")
	}
}
